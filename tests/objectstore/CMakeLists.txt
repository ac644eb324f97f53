# replication/store. These programs link little else, and see its calls of fsync (store_testing.h).
add_library(objectstore_testing STATIC store_testing.cc mock_s3.cc)
target_link_libraries(objectstore_testing PUBLIC hexad_replication_io GTest::gmock -Wl,--wrap=fsync)
hexad_compile_together(objectstore_testing)
hexad_test_code(objectstore_testing)
hexad_tests(LABELS fast LINK objectstore_testing APART contract_test) # its tests are in a header

hexad_test_program(objectstore_radosgw radosgw.cc)
target_link_libraries(objectstore_radosgw PRIVATE objectstore_testing GTest::gtest_main)
add_test(NAME objectstore.radosgw COMMAND objectstore_radosgw WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
set_tests_properties(objectstore.radosgw PROPERTIES TIMEOUT 600)
hexad_runs_in_pairs(right objectstore.radosgw)
hexad_run_in(slow objectstore.radosgw)
