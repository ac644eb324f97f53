hexad_tests(LABELS fast LINK hexad_backtrack rapidcheck)

# What a test needs beyond the cores of ring 0.
foreach(pair
        memory_limit:hexad_process cond_var:hexad_process read_file:hexad_process
        line_file:hexad_process mount_table:hexad_process computes_file:hexad_compute_server
        topology:hexad_topology codec:hexad_proto codec_hostile:hexad_proto
        repair_codec:hexad_proto opening_membership:hexad_storage_node_core
        callers:hexad_storage_node_io callers:hexad_control
        channel:hexad_proto certificate:hexad_control register_pages:hexad_control metrics_server:hexad_metrics
        page_cache:hexad_compute_core page_read:hexad_compute_core read_ahead:hexad_compute_core page_calls:hexad_compute_io owed_answers:hexad_compute_io silence_watch:hexad_compute_io commit_receipts:hexad_compute_core redo_generator:hexad_compute_core
        moved_bytes:hexad_compute_core page_difference:hexad_compute_core
        disk_identity:hexad_storage_node_host page_runs:hexad_storage_node_store short_page:hexad_storage_node_store work_threads:hexad_storage_node_host
        commit_queue:hexad_compute_core volume_core:hexad_compute_core compute_parts:hexad_compute_core
        compute_service:hexad_compute_server open_volumes:hexad_compute_server compute_metrics:hexad_compute_host
        volume_watch:hexad_compute_host orphan_clones:hexad_compute_host retention_marks:hexad_compute_core
        volume_names:hexad_compute_host succession:hexad_compute_server failover:hexad_failover_core read_gate:hexad_failover_core lease_deadline:hexad_files_mount
        placement:hexad_repair_core repair_watch:hexad_repair_core repairer:hexad_repair repairer:hexad_storage_node_core
        seats:hexad_repair seats:hexad_storage_node_core
        catch_up:hexad_control upgrade_plan:hexad_control
        tolerance:hexad_repair_core health_text:hexad_cli
        copy_health:hexad_repair_core drops:hexad_repair drops:hexad_storage_node_core
        file_tree:hexad_files_core file_system_size:hexad_files_core file_system_log:hexad_files_core file_system:hexad_files_core file_system_random:hexad_files_core mounted_files:hexad_files_mount
        write_parts:hexad_files_mount sync_pause:hexad_files_mount lineage:hexad_files_mount call_thread:hexad_compute_io timer_thread:hexad_compute_io change_counter:hexad_compute_vfs
        sqlite_vfs:hexad_compute_vfs database:hexad_compute_vfs pending_pages:hexad_compute_vfs expected_writers:hexad_compute_vfs
        disk_space:hexad_files_mount volume_space:hexad_cli replica_text:hexad_cli
        sql_wire:hexad_compute_sql
        sql_dialect:hexad_compute_sql sql_catalog:hexad_compute_sql
        sql_server:hexad_compute_sql sql_durable:hexad_compute_sql sql_statement_words:hexad_compute_sql
        sql_place:hexad_compute_sql sql_runners:hexad_compute_sql sql_silence:hexad_compute_sql sql_scram:hexad_compute_sql sql_login:hexad_compute_sql sql_load:hexad_compute_sql
        sql_session:hexad_compute_sql sql_schema:hexad_compute_sql
        sql_settings:hexad_compute_sql sql_functions:hexad_compute_sql
        sql_stored:hexad_compute_sql sql_ids:hexad_compute_sql sql_dependents:hexad_compute_sql
        sql_decimal:hexad_compute_sql
        sql_types:hexad_compute_sql sql_times:hexad_compute_sql sql_shutdown:hexad_compute_sql
        sql_operators:hexad_compute_sql sql_queries:hexad_compute_sql sql_json:hexad_compute_sql
        sql_protocol:hexad_compute_sql sql_constraints:hexad_compute_sql
        sql_copy:hexad_compute_sql sql_volume:hexad_compute_sql sql_copy_lines:hexad_compute_sql
        coalescing:hexad_storage_node_store node_sweep:hexad_storage_node_store node_core_rare:hexad_storage_node_store
        page_builder:hexad_storage_node_store page_index:hexad_storage_node_store
        segment:hexad_storage_node_store segment_gossip:hexad_storage_node_store gossip_summaries:hexad_storage_node_memory
        segment_clone:hexad_storage_node_store segment_clone_drop:hexad_storage_node_store
        stamps:hexad_storage_node_memory stamps:hexad_proto quarantine:hexad_repair_core
        lease:hexad_failover_core lease:hexad_storage_node_core segment_lease:hexad_storage_node_memory
        segment_retention:hexad_storage_node_memory expiry_planner:hexad_repair_core
        log_merger:hexad_follow_core log_fetcher:hexad_follow_core segment_followers:hexad_storage_node_memory page_fold:hexad_replication_core
        roles:hexad_replication_core roles:hexad_storage_node_core archive_plan:hexad_backup archive_expiry:hexad_backup
        segment_damage:hexad_storage_node_store cleaning_sim:hexad_values_core
        scrub:hexad_storage_node_store fill:hexad_storage_node_store rebuild:hexad_storage_node_memory forks:hexad_storage_node_memory
        segment_state:hexad_storage_node_store timeline_log:hexad_storage_node_store
        timeline_log_branches:hexad_storage_node_store chain_index:hexad_storage_node_core
        opening:hexad_storage_node_core opening_fold:hexad_storage_node_core opening_manifest:hexad_storage_node_core
        opening_backtrack:hexad_storage_node_core clone:hexad_storage_node_core
        opening_refill:hexad_storage_node_core opening_snapshot:hexad_storage_node_core
        node_host:hexad_storage_node_host rpc_server:hexad_storage_node_io node_driver:hexad_storage_node_host
        place_text:hexad_compute_engine undone:hexad_cli sql_rows:hexad_cli
        console_commands:hexad_cli console_events:hexad_cli console_server:hexad_cli console_faults:hexad_cli console_sessions:hexad_cli
        cli_text:hexad_cli repair_text:hexad_cli launcher:hexad_launcher recovery_plan:hexad_recovery engines:hexad_engines supervisor_core:hexad_engines start_check:hexad_engines host_servers:hexad_engines fault_journal:hexad_launcher fault_marks:hexad_cli run_page:hexad_cli paste:hexad_launcher relay:hexad_faults workload:hexad_workload
        ack_proof:hexad_workload write_loop:hexad_workload sweep_report:hexad_cli help:hexad_cli)
  string(REPLACE ":" ";" pair ${pair})
  list(GET pair 0 test)
  list(GET pair 1 library)
  hexad_test_needs(unit_${test}_test LINK ${library})
endforeach()
foreach(test sql_server sql_session sql_schema sql_durable sql_catalog sql_copy sql_volume sql_place sql_load sql_silence sql_login
             sql_stored sql_ids sql_dependents sql_protocol sql_constraints sql_types sql_times sql_shutdown sql_operators sql_queries sql_settings sql_functions sql_json)
  hexad_test_needs(unit_${test}_test LINK PkgConfig::libpq)
endforeach()
hexad_test_needs(unit_replica_core_test LINK hexad_engines)
hexad_test_needs(unit_jobs_test LINK hexad_cli)
hexad_test_needs(unit_overlay_test LINK hexad_overlay)
hexad_test_needs(unit_router_test LINK hexad_endpoint_core)
hexad_test_needs(unit_forwarder_test LINK hexad_endpoint)
hexad_test_needs(unit_host_plan_test LINK hexad_hosts)
hexad_test_needs(unit_host_bundle_test LINK hexad_hosts)
hexad_test_needs(unit_host_commands_test LINK hexad_cli)
hexad_test_needs(unit_sql_load_test LINK hexad_sql_load)
foreach(test sql_session sql_types)
  hexad_test_needs(unit_${test}_test DEFINE HEXAD_SLOWNESS=${HEXAD_SLOWNESS})
endforeach()
foreach(test volume_core paged_volume volume_membership)
  hexad_test_needs(unit_${test}_test LINK hexad_compute_core hexad_storage_node_core)
endforeach()

# The archives of ring 0, whose undefined symbols are read.
set(ring0_archives)
foreach(core hexad_base hexad_quorum hexad_backtrack hexad_storage_node_core hexad_compute_core hexad_repair_core hexad_files_core
             hexad_replica_core
             hexad_failover_core hexad_values_core hexad_follow_core hexad_replication_core hexad_endpoint_core
             hexad_overlay_core)
  get_target_property(kind ${core} TYPE)
  if(kind STREQUAL "STATIC_LIBRARY")
    list(APPEND ring0_archives $<TARGET_FILE:${core}>)
    hexad_test_needs(unit_layering_test BUILT ${core})
  endif()
endforeach()
list(JOIN ring0_archives ":" ring0_archives)
hexad_test_needs(unit_layering_test DEFINE HEXAD_RING0_ARCHIVES="${ring0_archives}")

hexad_run_in(tsan unit.node_host_test unit.node_driver_test unit.rpc_server_test unit.work_threads_test
             unit.call_thread_test unit.timer_thread_test unit.open_volumes_test unit.succession_test
             unit.mounted_files_test unit.sql_server_test unit.sql_shutdown_test unit.sql_durable_test
             unit.console_server_test unit.forwarder_test)
