# The scripts of bench/.
add_test(NAME bench.peers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peers)
set_tests_properties(bench.peers PROPERTIES LABELS fast TIMEOUT 60)

hexad_python_test(bench.rounds_test rounds_test.py)
set_tests_properties(bench.rounds_test PROPERTIES LABELS fast TIMEOUT 60)

add_test(NAME bench.floor_file COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/floor_file $<TARGET_FILE:hexad-bench-floor>)
set_tests_properties(bench.floor_file PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
hexad_runs_alone(bench.floor_file)

add_test(NAME bench.cost COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cost $<TARGET_FILE_DIR:hexad-storage-node>)
set_tests_properties(bench.cost PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
hexad_test_runs(bench.cost runtime)
hexad_runs_alone(bench.cost)

hexad_run_in(slow bench.floor_file bench.cost)
