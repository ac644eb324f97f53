# The page of `hexad console` in a browser, over a stand-in for its server. The limit is for a machine that is busy.
if(HEXAD_SANITIZE) # nothing of it is compiled
  return()
endif()
hexad_python_test(console.page_test page_test.py)
math(EXPR patience "600 * ${HEXAD_PATIENCE}")
set_tests_properties(console.page_test PROPERTIES LABELS fast TIMEOUT ${patience} PROCESSORS 2 COST 2000) # first, alone

# On a real cluster: the same page, its server, and the reports of the benches.
hexad_python_test(cluster.console_test cluster_test.py $<TARGET_FILE:hexad>)
hexad_python_test(cluster.console_server_test server_test.py $<TARGET_FILE:hexad>)
hexad_python_test(cluster.reports_test reports_test.py $<TARGET_FILE:hexad>)
hexad_python_test(cluster.console_postgres_test postgres_test.py $<TARGET_FILE:hexad>)
set_tests_properties(cluster.console_test cluster.console_postgres_test cluster.console_server_test cluster.reports_test PROPERTIES TIMEOUT ${patience})
hexad_runs_alone(cluster.console_test cluster.console_postgres_test cluster.console_server_test cluster.reports_test)
hexad_run_in(slow cluster.console_test cluster.reports_test)
