hexad_tests(LABELS fast LINK hexad_backtrack rapidcheck)

# hexad_unit_tests_link(DIRECTORY LIBRARY...): what the tests directly in a directory need besides.
function(hexad_unit_tests_link directory)
  file(GLOB sources ${directory}/*_test.cc)
  foreach(source ${sources})
    cmake_path(GET source STEM stem)
    hexad_test_needs(unit_${stem} LINK ${ARGN})
  endforeach()
endfunction()
hexad_unit_tests_link(. re2::re2)
hexad_unit_tests_link(backtrack hexad_storage_node_core)
hexad_unit_tests_link(cli hexad_cli)
hexad_unit_tests_link(cli/console hexad_cli)
hexad_unit_tests_link(compute hexad_compute_server hexad_compute_vfs hexad_storage_node_core)
hexad_unit_tests_link(compute/cache hexad_compute_host)
hexad_unit_tests_link(compute/dynamodb hexad_dynamodb_core)
hexad_unit_tests_link(compute/files hexad_files_mount)
hexad_unit_tests_link(compute/overlay hexad_files)
hexad_unit_tests_link(compute/repair hexad_compute_engine hexad_storage_node_core)
hexad_unit_tests_link(compute/sql hexad_compute_sql hexad_sql_load PkgConfig::libpq)
hexad_unit_tests_link(control hexad_control hexad_recovery)
hexad_unit_tests_link(endpoint hexad_endpoint)
hexad_unit_tests_link(hosts hexad_cli)
hexad_unit_tests_link(jobs hexad_cli)
hexad_unit_tests_link(launcher hexad_launcher)
hexad_unit_tests_link(process hexad_process hexad_metrics hexad_topology)
hexad_unit_tests_link(proto hexad_control hexad_storage_node_host)
hexad_unit_tests_link(replication hexad_replication hexad_storage_node_memory)
hexad_unit_tests_link(servers hexad_servers)
hexad_unit_tests_link(storage-node hexad_storage_node_host)

hexad_test_needs(unit_sql_types_test DEFINE HEXAD_SLOWNESS=${HEXAD_SLOWNESS})

# The archives of ring 0, whose undefined symbols are read.
set(ring0_archives)
foreach(core hexad_quorum hexad_backtrack hexad_storage_node_core hexad_compute_core hexad_files_core
             hexad_replication_core hexad_servers_core hexad_dynamodb_core)
  list(APPEND ring0_archives $<TARGET_FILE:${core}>)
  hexad_test_needs(unit_layering_test BUILT ${core})
endforeach()
list(JOIN ring0_archives ":" ring0_archives)
hexad_test_needs(unit_layering_test DEFINE HEXAD_RING0_ARCHIVES="${ring0_archives}")

hexad_exhaustive_cases(unit.volume_recovery_test Recover.FindsEverythingAcknowledgedFromEveryReadQuorum)

hexad_run_in(tsan unit.node_host_test unit.node_driver_test unit.rpc_server_test unit.work_threads_test
             unit.call_thread_test unit.timer_thread_test unit.open_volumes_test unit.succession_test
             unit.mounted_files_test unit.sql_server_test unit.sql_shutdown_test unit.sql_durable_test
             unit.console_server_test unit.forwarder_test unit.cache_file_test)
