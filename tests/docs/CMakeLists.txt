# The manual's links, and the commands that it tells users to paste.
if(HEXAD_SANITIZE) # the cluster tests run the same programs
  return()
endif()
add_test(NAME docs.links COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/links_test.py)
set_tests_properties(docs.links PROPERTIES LABELS fast TIMEOUT 120)

set(paste ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py $<TARGET_FILE:hexad>)
add_test(NAME docs.readme COMMAND ${paste} README.md)
add_test(NAME docs.guides COMMAND ${paste} docs/engines.md docs/faults.md docs/files.md docs/operations.md docs/sql.md
                                  docs/time-travel.md)
math(EXPR timeout "600 * ${HEXAD_PATIENCE}")
set_tests_properties(docs.readme docs.guides PROPERTIES TIMEOUT ${timeout} SKIP_RETURN_CODE 77
                                                        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
hexad_runs_alone(docs.readme docs.guides)
hexad_run_in(first docs.readme)
