# One suite per port, run on every implementation of it.
add_library(contract_store STATIC store_model.cc store_pattern.cc tested_store.cc
            fault_file_system.cc torn_log_file_system.cc writer_process.cc directory_watch.cc)
target_link_libraries(contract_store PUBLIC hexad_flags hexad_storage_node_store)
hexad_compile_together(contract_store)

hexad_tests(LABELS fast LINK contract_store rapidcheck rapidcheck_gtest
            APART memory_segment_store_test rocksdb_segment_store_test) # their tests stand in headers
set_tests_properties(contract.rocksdb_failure_test PROPERTIES ENVIRONMENT
                     "LSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/lsan.supp")

# Dies in the place of a storage node.
add_executable(contract_store_writer store_writer.cc)
target_link_libraries(contract_store_writer PRIVATE contract_store)
set(STORE_WRITER STORE_WRITER="$<TARGET_FILE:contract_store_writer>")
hexad_test_needs(contract_rocksdb_crash_test DEFINE ${STORE_WRITER})
hexad_test_needs(contract_rocksdb_crash_test BUILT contract_store_writer)

# Power cuts and full disks on a file system of its own.
hexad_test_program(contract_power_cut power_cut.cc)
target_link_libraries(contract_power_cut PRIVATE contract_store GTest::gtest_main)
target_compile_definitions(contract_power_cut PRIVATE ${STORE_WRITER})
add_dependencies(contract_power_cut contract_store_writer)
add_test(NAME contract.power_cut COMMAND contract_power_cut)
math(EXPR power_cut_timeout "180 * ${HEXAD_PATIENCE}")
set_tests_properties(contract.power_cut PROPERTIES TIMEOUT ${power_cut_timeout})

# Once more on logs that are written as any other file, which they are where direct writes are not
# possible: what a crash, a failed write and a power cut leave of them.
foreach(test crash failure)
  add_test(NAME contract.ordinary_log_${test} COMMAND ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/contract_rocksdb_${test}_test)
  set_tests_properties(contract.ordinary_log_${test} PROPERTIES LABELS fast ${hexad_turn_fast} ENVIRONMENT
                       "HEXAD_ORDINARY_LOG=1;LSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/lsan.supp")
  hexad_test_runs(contract.ordinary_log_${test} contract_rocksdb_${test}_test)
endforeach()
add_test(NAME contract.ordinary_log_power_cut COMMAND contract_power_cut)
set_tests_properties(contract.ordinary_log_power_cut PROPERTIES TIMEOUT ${power_cut_timeout} ENVIRONMENT HEXAD_ORDINARY_LOG=1)
hexad_test_runs(contract.ordinary_log_power_cut contract_power_cut)
hexad_runs_in_pairs(right contract.power_cut contract.ordinary_log_power_cut)

hexad_exhaustive_cases(contract.wal_file_test WalFileTest.RandomRunsEqualTheTwin)
hexad_exhaustive_cases(contract.rocksdb_failure_test RocksDbFailure.TheDiskMayBecomeFullAtAnyAppend)
hexad_exhaustive_cases(contract.rocksdb_tables_test RocksDbTables.ABitFlippedInAnyBlockIsToldAndCostsLittle)

hexad_run_in(first contract.power_cut)
hexad_run_in(slow contract.ordinary_log_power_cut)
hexad_run_in(tsan contract.value_store_test contract.rocksdb_segment_store_test contract.rocksdb_failure_test)
