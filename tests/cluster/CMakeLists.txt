# Tests against real processes. They share two cores with the processes that they start, so most run alone.
hexad_library(hexad_cluster_testing SOURCES guardian.cc hexad_command.cc scratch_cluster.cc
              LINK hexad_launcher GTest::gtest)
target_compile_definitions(hexad_cluster_testing PRIVATE HEXAD_BIN_DIR="${hexad_bin}")
add_dependencies(hexad_cluster_testing runtime)
set(first_tier control_test demo_test engine_test engine_fencing_test engine_pages_test links_test psql_test recover_test
               released_test repair_verbs_test servers_test tls_test usage_test verify_test volume_replica_test)
hexad_tests(LABELS cluster TIMEOUT 600 LINK hexad_cluster_testing FIRST ${first_tier})

# HEXAD_CYCLES may be high.
math(EXPR many_cycles "900 * ${HEXAD_PATIENCE}")
set_tests_properties(cluster.writer_killed_test cluster.time_travel_test
                     cluster.backtracks_test PROPERTIES TIMEOUT ${many_cycles})

# These use the writer and the disks of hexad chaos.
foreach(test cycles crash_points file_errors repair_cycles)
  hexad_test_needs(cluster_${test}_test LINK hexad_cli)
endforeach()
set_tests_properties(cluster.repair_cycles_test PROPERTIES TIMEOUT ${many_cycles})  # HEXAD_LONG

# Tests of the engine run storage nodes in their own process.
hexad_library(hexad_local_cluster SOURCES local_cluster.cc
              LINK hexad_compute_host hexad_storage_node_host GTest::gtest)
target_compile_definitions(hexad_local_cluster PUBLIC HEXAD_SLOWNESS=${HEXAD_SLOWNESS})
hexad_test_needs(cluster_engine_test LINK hexad_local_cluster hexad_workload)
hexad_test_needs(cluster_engine_fencing_test LINK hexad_local_cluster)
hexad_test_needs(cluster_engine_pages_test LINK hexad_local_cluster)
hexad_test_needs(cluster_engine_repair_test LINK hexad_local_cluster hexad_compute_server)
hexad_test_needs(cluster_restarts_test LINK hexad_local_cluster)
hexad_test_needs(cluster_many_clones_test LINK hexad_local_cluster hexad_compute_server)
hexad_test_needs(cluster_backtracks_test LINK hexad_local_cluster)
hexad_test_needs(cluster_survey_size_test LINK hexad_local_cluster)
hexad_test_needs(cluster_name_move_test LINK hexad_local_cluster hexad_control)
hexad_test_needs(cluster_volume_drop_test LINK hexad_local_cluster)
hexad_test_needs(cluster_volume_replica_test LINK hexad_local_cluster)
hexad_test_needs(cluster_tls_test LINK hexad_local_cluster)

# A writer in the test's own process, and the compute's service.
hexad_library(hexad_cluster_clients SOURCES background_load.cc compute_client.cc modelled_writer.cc
              LINK hexad_cluster_testing hexad_workload)
foreach(test links suffering_disk quorum_loss zombie bad_input bad_boxcar damaged_disk writer_killed
             time_travel repair_status)
  if(TARGET cluster_${test}_test)
    hexad_test_needs(cluster_${test}_test LINK hexad_cluster_clients)
  endif()
endforeach()

# Files on mounted volumes.
hexad_library(hexad_file_load SOURCES numbered_writes.cc twin_folders.cc LINK absl::strings)
hexad_test_needs(cluster_mount_test LINK hexad_cluster_testing hexad_file_load)
hexad_test_needs(cluster_mount_faults_test LINK hexad_cluster_testing hexad_file_load)
# HEXAD_MOUNT_KILLS may be high, and HEXAD_LONG makes a million files.
set_tests_properties(cluster.mount_test cluster.mount_faults_test PROPERTIES TIMEOUT ${many_cycles})

# Clients of the SQL endpoint.
hexad_library(hexad_sql_load SOURCES sql_load.cc LINK absl::strings Threads::Threads PkgConfig::libpq)
foreach(test sql_killed standby sql_connections compute_memory pgbench sqlite_shell sysbench)
  hexad_test_needs(cluster_${test}_test LINK hexad_sql_load)
endforeach()
hexad_test_needs(cluster_sql_connections_test LINK hexad_process)
# HEXAD_SQL_KILLS may be high.
set_tests_properties(cluster.sql_killed_test PROPERTIES TIMEOUT ${many_cycles})
# HEXAD_LONG makes it take an hour.
math(EXPR standby_hour "4500 * ${HEXAD_PATIENCE}")
set_tests_properties(cluster.standby_test PROPERTIES TIMEOUT ${standby_hour})

# The scripts that quickstart runs before the tour, which is demo_test.
foreach(demo sql postgres)
  add_test(NAME cluster.demo_${demo}
           COMMAND ${PROJECT_SOURCE_DIR}/cluster-scripts/demo-${demo} ${CMAKE_CURRENT_BINARY_DIR}/demo-${demo}.tmp)
  set_tests_properties(cluster.demo_${demo} PROPERTIES TIMEOUT 300)
  hexad_test_runs(cluster.demo_${demo} runtime)
  hexad_runs_alone(cluster.demo_${demo})
endforeach()

# HEXAD_ENGINE_KILLS may be high.
set_tests_properties(cluster.engines_test PROPERTIES TIMEOUT ${many_cycles})

# System calls, flushes and bytes per commit. Instrumented code makes calls of its own.
if(NOT HEXAD_SANITIZE AND NOT HEXAD_COVERAGE)
  hexad_python_test(cluster.commit_cost_test commit_cost_test.py $<TARGET_FILE:hexad>)
  set_tests_properties(cluster.commit_cost_test PROPERTIES TIMEOUT 300)
  hexad_runs_alone(cluster.commit_cost_test)
  hexad_run_in(first cluster.commit_cost_test)
endif()

hexad_runs_in_pairs(left cluster.cli_test cluster.damaged_disk_test cluster.operations_test cluster.partial_start_test
                    cluster.refused_folder_test cluster.commands_test cluster.folders_test cluster.bad_input_test)
hexad_runs_in_pairs(right cluster.crash_points_test cluster.links_test cluster.cli_lifecycle_test cluster.quorum_loss_test
                    cluster.time_travel_input_test cluster.recover_test cluster.repair_verbs_test cluster.file_errors_test
                    cluster.sqlite_shell_test)

hexad_python_test(cluster.tour_test tour_test.py $<TARGET_FILE:hexad>)
set_tests_properties(cluster.tour_test PROPERTIES TIMEOUT 900)
hexad_runs_alone(cluster.tour_test)

# healing/copies_test.py is cluster.healing.copies_test. They alternate between the two sides.
set(sides left right)
foreach(group backup chaos cli dynamodb healing jobs mirror monitoring mounts servers upgrades)
  file(GLOB scripts CONFIGURE_DEPENDS ${group}/*_test.py)
  foreach(script ${scripts})
    get_filename_component(stem ${script} NAME_WE)
    hexad_python_test(cluster.${group}.${stem} ${script} $<TARGET_FILE:hexad>)
    set_tests_properties(cluster.${group}.${stem} PROPERTIES TIMEOUT ${many_cycles})
    list(REVERSE sides)
    list(GET sides 0 side)
    hexad_runs_in_pairs(${side} cluster.${group}.${stem})
  endforeach()
endforeach()
hexad_test_runs(cluster.upgrades.levels_test next_release)
# The TLS handshakes of their dozens of processes need both cores.
hexad_runs_alone(cluster.servers.host_clones_test cluster.servers.host_features_test cluster.servers.scaling_test)
set_tests_properties(cluster.chaos.soak_test PROPERTIES TIMEOUT ${standby_hour})  # HEXAD_LONG: an hour
set_tests_properties(cluster.servers.zone_away_test cluster.servers.postgres_crashes_test
                     PROPERTIES TIMEOUT 5400)  # HEXAD_LONG: an hour

foreach(case lifecycle rename swap recover three_copies)
  hexad_python_test(cluster.deploy.${case} deploy/deploy_test.py $<TARGET_FILE:hexad> DeployTest.test_${case})
  set_tests_properties(cluster.deploy.${case} PROPERTIES TIMEOUT ${many_cycles})
  hexad_runs_in_pairs(left cluster.deploy.${case})
endforeach()
hexad_run_in(first cluster.deploy.lifecycle cluster.backup.commands_test cluster.cli.empty_values_test)

list(TRANSFORM first_tier PREPEND cluster.)
hexad_run_in(first ${first_tier} cluster.upgrades.wait_test cluster.tour_test)
hexad_run_in(first cluster.mirror.switch_test cluster.dynamodb.api_test cluster.demo_sql cluster.demo_postgres)
# CI runs these last, as far as its time allows. Shorter tests cover the same features.
set(slow_tests
    cli_test compute_memory_test crash_points_test cycles_test damaged_disk_test
    engines_test file_errors_test operations_test partial_start_test quorum_loss_test refused_folder_test
    repair_cycles_test repair_status_test sql_killed_test standby_test survey_size_test time_travel_input_test
    write_sweep_test writer_killed_test
    backup.bad_cases_test backup.engines_test backup.histories_test backup.lifecycle_test backup.limits_test
    backup.s3_test chaos.soak_test dynamodb.counters_test dynamodb.leaving_test dynamodb.opentofu_test
    healing.addresses_test healing.copies_test healing.inherited_pages_test healing.lost_pages_test
    healing.mount_points_test healing.recover_test healing.replace_all_test
    healing.restores_test healing.returns_test healing.value_files_test healing.writers_test
    jobs.runner_test
    mirror.commands_test mirror.guards_test mirror.hosts_test mirror.load_test mirror.postgres_test
    mirror.takeover_test
    monitoring.prometheus_test
    mounts.files_test mounts.retention_test
    servers.candidates_test servers.endpoint_test servers.full_disks_test servers.host_endpoints_test servers.pool_test
    servers.replicas_test servers.sql_replicas_test servers.standbys_test servers.supervisor_test
    servers.host_clones_test servers.host_replicas_test servers.takeovers_test servers.zone_away_test
    servers.host_features_test servers.major_upgrades_test servers.mysql_test servers.pausing_sites_test
    servers.host_options_test servers.mysql_options_test)
list(TRANSFORM slow_tests PREPEND cluster.)
hexad_run_in(slow ${slow_tests})
hexad_run_in(asan cluster.engine_test cluster.engine_pages_test cluster.usage_test cluster.tour_test)
hexad_run_in(tsan cluster.engine_test cluster.tour_test)
if(HEXAD_SANITIZE) # slow enough to meet the product's timeouts if they had to share the cores
  set_tests_properties(cluster.engine_test cluster.tour_test PROPERTIES PROCESSORS 2)
endif()
