# libFuzzer targets: one program per *_fuzz.cc. A run of the test is short and bounded; for a long one
# call the program itself with a corpus folder.
if(NOT HEXAD_FUZZERS)
  return()
endif()
if(NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
  message(FATAL_ERROR "HEXAD_FUZZERS needs Clang: configure with the preset 'asan'")
endif()

set(under_test_archive_fuzz hexad_replication_core)
set(under_test_backup_store_fuzz hexad_replication_io)
set(under_test_boxcar_fuzz hexad_quorum)
set(under_test_bundle_fuzz hexad_servers absl::str_format nlohmann_json::nlohmann_json)
set(under_test_record_fuzz hexad_quorum)
set(under_test_codec_fuzz hexad_proto)
set(under_test_dynamodb_fuzz hexad_dynamodb_http)
set(under_test_overlay_fuzz hexad_files)
set(under_test_cancel_request_fuzz hexad_endpoint)
set(under_test_pool_console_fuzz hexad_quorum)
set(under_test_page_difference_fuzz hexad_compute_vfs)
set(under_test_file_system_fuzz hexad_files_core)
set(under_test_line_file_fuzz hexad_process hexad_quorum)
set(under_test_scan_fuzz hexad_storage_node_core)
set(under_test_scenario_fuzz hexad_process hexad_quorum absl::str_format absl::time)
set(under_test_value_file_fuzz hexad_storage_node_store)
set(under_test_sql_frames_fuzz hexad_compute_sql)

# What reads bytes from outside tells the fuzzer which branches an input takes.
foreach(library hexad_quorum hexad_process hexad_proto hexad_files_core hexad_files hexad_compute_vfs hexad_compute_sql
                hexad_replication_core hexad_replication_io hexad_storage_node_core hexad_storage_node_store
                hexad_dynamodb_core hexad_dynamodb_wire hexad_dynamodb_http)
  target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link)
endforeach()

# With a fixed seed, each run repeats the last. Only cluster-scripts/test --long finds new inputs.
if(HEXAD_PATIENCE EQUAL 1)
  set(seconds 10)
  set(random_seed 1)
else()
  set(seconds 300)
  set(random_seed 0) # libFuzzer chooses one, and prints it
endif()
math(EXPR timeout "${seconds} + 40")

add_custom_target(fuzzers)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
foreach(source ${sources})
  get_filename_component(stem ${source} NAME_WE)
  add_executable(${stem} ${source})
  add_dependencies(fuzzers ${stem})
  target_link_libraries(${stem} PRIVATE hexad_flags ${under_test_${stem}})
  target_compile_options(${stem} PRIVATE -fsanitize=fuzzer)
  target_link_options(${stem} PRIVATE -fsanitize=fuzzer)
  string(REPLACE _fuzz "" seed ${stem})
  # Sound inputs to start from (the example of docs/reference/log-format.md, frames that a program would hardly
  # find by itself). Not as a corpus folder: those are written to.
  file(GLOB seeds CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${seed}
                                    ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${seed}_*)
  list(JOIN seeds "," seeds)
  list(TRANSFORM seeds PREPEND -seed_inputs=) # nothing, if it has no seeds
  add_test(NAME fuzz.${stem}
           COMMAND ${stem} ${seeds} -seed=${random_seed} -max_total_time=${seconds}
                   -max_len=4096 -rss_limit_mb=1024 -print_final_stats=1)
  set_tests_properties(fuzz.${stem} PROPERTIES LABELS fuzz TIMEOUT ${timeout})
  hexad_test_runs(fuzz.${stem} ${stem})
endforeach()
# Their library is the whole launcher, or the command line.
target_sources(bundle_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/launcher/hosts/bundle.cc ${PROJECT_SOURCE_DIR}/launcher/hosts/tar.cc)
target_sources(pool_console_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/servers/pool/console_response.cc)
target_sources(scenario_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/cli/chaos/scenario.cc)
