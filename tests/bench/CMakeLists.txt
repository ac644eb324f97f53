# The scripts of bench/, without any server.
add_test(NAME bench.peers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peers)
set_tests_properties(bench.peers PROPERTIES LABELS fast TIMEOUT 60)
