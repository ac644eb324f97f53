# Clusters on several hosts. systemd_test.py needs the Debian package, so it is the step `hosts` of cluster-scripts/test.
if(HEXAD_SANITIZE)
  return()
endif()
add_test(NAME hosts.network_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/network_test.py $<TARGET_FILE:hexad>)
set_tests_properties(hosts.network_test PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77)
hexad_runs_alone(hosts.network_test)

add_test(NAME hosts.chart_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chart_test.py $<TARGET_FILE:hexad>)
set_tests_properties(hosts.chart_test PROPERTIES TIMEOUT 900)
hexad_runs_in_pairs(left hosts.chart_test)
