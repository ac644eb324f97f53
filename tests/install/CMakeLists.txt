# What an installed tree and the Debian package do, and programs of others that are built with Hexad (docs/examples/).
if(HEXAD_SANITIZE) # programs of others have no sanitizer
  return()
endif()
add_test(NAME install.installed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/installed ${PROJECT_BINARY_DIR})
add_test(NAME install.packed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packed)
add_test(NAME install.fetched COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fetched)
set_tests_properties(install.installed install.packed PROPERTIES TIMEOUT 300)
math(EXPR compiling "300 * ${HEXAD_PATIENCE}")
set_tests_properties(install.fetched PROPERTIES TIMEOUT ${compiling})
hexad_test_runs(install.installed programs)
hexad_runs_alone(install.installed install.packed install.fetched)
hexad_run_in(first install.installed)
hexad_run_in(slow install.packed)
