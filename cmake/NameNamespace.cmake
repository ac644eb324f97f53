# Copies SOURCE to OUTPUT, and gives its anonymous namespace the name NAMESPACE (HexadTests.cmake). Messages
# of the compiler and of tests name PATH and its lines.
file(READ ${SOURCE} text)
string(REPLACE "\nnamespace {\n" "\nnamespace ${NAMESPACE} {\n" text "${text}")
file(WRITE ${OUTPUT} "#line 1 \"${PATH}\"\n${text}")
