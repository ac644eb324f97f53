# The manual's links, and the commands that it tells users to paste.
if(HEXAD_SANITIZE) # the cluster tests run the same programs
  return()
endif()
hexad_python_test(docs.links links_test.py)
set_tests_properties(docs.links PROPERTIES LABELS fast TIMEOUT 120)

set(paste commands_test.py $<TARGET_FILE:hexad>)
hexad_python_test(docs.readme ${paste} README.md)
hexad_python_test(docs.readme_in_full ${paste} README.md)
set_tests_properties(docs.readme_in_full PROPERTIES ENVIRONMENT HEXAD_LONG_BLOCKS=1)
hexad_python_test(docs.guides ${paste} docs/guides/cluster.md docs/guides/databases.md docs/guides/faults.md
                  docs/guides/files.md docs/guides/time-travel.md docs/guides/branches.md docs/guides/shards.md
                  docs/guides/dynamodb.md docs/guides/leaving.md docs/guides/parallel-query.md docs/reference/sql.md)
math(EXPR timeout "600 * ${HEXAD_PATIENCE}")
set_tests_properties(docs.readme docs.readme_in_full docs.guides
                     PROPERTIES TIMEOUT ${timeout} SKIP_RETURN_CODE 77 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
hexad_runs_alone(docs.readme docs.readme_in_full docs.guides)
hexad_run_in(first docs.readme)
hexad_run_in(slow docs.readme_in_full)
