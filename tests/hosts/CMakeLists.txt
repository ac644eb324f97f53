# Clusters on several hosts. systemd_test.py needs the Debian package, so it is the step `hosts` of cluster-scripts/test.
if(HEXAD_SANITIZE)
  return()
endif()
hexad_python_test(hosts.network_test network_test.py $<TARGET_FILE:hexad>)
set_tests_properties(hosts.network_test PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77)
hexad_runs_alone(hosts.network_test)
hexad_run_in(slow hosts.network_test)

hexad_python_test(hosts.chart_test chart_test.py $<TARGET_FILE:hexad>)
set_tests_properties(hosts.chart_test PROPERTIES TIMEOUT 900)
hexad_runs_in_pairs(left hosts.chart_test)
