# cmake -D SOURCE=... -D OUTPUT=... -P WriteCommit.cmake: defines proto::ThisCommit(). OUTPUT changes only with the commit.
cmake_minimum_required(VERSION 3.25)
set(commit "$Format:%h$") # `git archive` fills this in (.gitattributes)
if(EXISTS ${SOURCE}/.git) # not that of a project that has a copy of Hexad
  execute_process(COMMAND git describe --always --dirty --abbrev=8 --exclude=* WORKING_DIRECTORY ${SOURCE}
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
if(NOT commit MATCHES "^[0-9a-f]+(-dirty)?$")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "namespace hexad::proto {\nconst char* ThisCommit() { return \"@commit@\"; }\n}\n")
