# core: ring 0. io: the shell towards the storage nodes. host: the engine, its service and the process.
file(GLOB core_sources CONFIGURE_DEPENDS core/*.cc)
hexad_library(hexad_compute_core SOURCES ${core_sources} LINK hexad_quorum hexad_backtrack)

file(GLOB failover_core_sources CONFIGURE_DEPENDS failover/core/*.cc)
hexad_library(hexad_failover_core SOURCES ${failover_core_sources} LINK hexad_compute_core)

file(GLOB follow_core_sources CONFIGURE_DEPENDS follow/core/*.cc)
hexad_library(hexad_follow_core SOURCES ${follow_core_sources} LINK hexad_backtrack)
file(GLOB replica_core_sources CONFIGURE_DEPENDS replica/core/*.cc)
hexad_library(hexad_replica_core SOURCES ${replica_core_sources} LINK hexad_compute_core hexad_follow_core)

# What an engine needs: compute/engine.h, and the texts that go with it.
hexad_library(hexad_compute_engine SOURCES engine.cc place_text.cc LINK hexad_compute_core absl::time)

# Registers and repairs reach the nodes through compute/io/node_calls.h alone: the simulator links them too.
file(GLOB repair_core_sources CONFIGURE_DEPENDS repair/core/*.cc)
hexad_library(hexad_repair_core SOURCES ${repair_core_sources} LINK hexad_quorum)
hexad_library(hexad_registers SOURCES io/register_client.cc LINK hexad_repair_core absl::synchronization)
file(GLOB repair_sources CONFIGURE_DEPENDS repair/*.cc)
hexad_library(hexad_repair SOURCES ${repair_sources} LINK hexad_registers hexad_proto)

file(GLOB io_sources CONFIGURE_DEPENDS io/*.cc)
list(FILTER io_sources EXCLUDE REGEX "/register_client\\.cc$")
hexad_library(hexad_compute_io SOURCES ${io_sources}
              LINK hexad_compute_core hexad_registers hexad_proto hexad_topology gRPC::grpc++ Threads::Threads)

# An engine's calls over a core that somebody drives: a process, or the simulator.
hexad_library(hexad_blocking_volume SOURCES host/blocking_volume.cc LINK hexad_compute_engine)

file(GLOB host_sources CONFIGURE_DEPENDS host/*.cc)
list(FILTER host_sources EXCLUDE REGEX "/blocking_volume\\.cc$")
hexad_library(hexad_compute_host SOURCES ${host_sources}
              LINK hexad_compute_io hexad_repair hexad_blocking_volume hexad_compute_engine hexad_metrics hexad_failover_core
                   hexad_replica_core)
target_compile_definitions(hexad_compute_host PUBLIC HEXAD_VERSION="${PROJECT_VERSION}")

# What programs of others link: compute/engine.h, and all that is behind it.
add_library(hexad::engine ALIAS hexad_compute_host)
set_target_properties(hexad_compute_host PROPERTIES EXPORT_NAME engine)
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

hexad_library(hexad_endpoint_core SOURCES endpoint/core/router.cc LINK hexad_base)
file(GLOB endpoint_sources CONFIGURE_DEPENDS endpoint/*.cc)
hexad_library(hexad_endpoint SOURCES ${endpoint_sources}
              LINK hexad_endpoint_core absl::statusor absl::synchronization nlohmann_json::nlohmann_json Threads::Threads)

file(GLOB vfs_sources CONFIGURE_DEPENDS sqlite/*.cc)
hexad_library(hexad_compute_vfs SOURCES ${vfs_sources} LINK hexad_compute_core SQLite::SQLite3)

# A library for each folder of SQL, in the order of layers.txt; hexad_compute_sql is all of them.
add_library(hexad_compute_sql INTERFACE)
set(sql_values_apart "pg_types sql_state")
set(sql_language_apart "dialect_casts dialect_times")
set(sql_functions_apart "containment_functions json_functions kept_values numeric_functions pattern_functions"
                        "cast_functions functions json_changes number_functions text_functions time_functions"
                        "operator_functions sorted_aggregates time_making")
set(sql_catalogue_apart "broken_constraint catalogue_functions" listed_table)
set(sql_typing_apart "narrow_columns query_rules type_rules")
set(sql_below hexad_compute_core hexad_process absl::synchronization spdlog::spdlog re2::re2 OpenSSL::Crypto
              SQLite::SQLite3 Threads::Threads nlohmann_json::nlohmann_json)
set(sql_catalogue_needs hexad_compute_vfs hexad_compute_engine)
foreach(folder values language functions wire catalogue typing session)
  file(GLOB sources CONFIGURE_DEPENDS sql/${folder}/*.cc)
  string(REGEX REPLACE "[a-z_]+" "sql/${folder}/\\0.cc" sql_apart "${sql_${folder}_apart}")
  hexad_library(hexad_sql_${folder} SOURCES ${sources} LINK ${sql_below} ${sql_${folder}_needs}
                APART ${sql_apart} OWN_NAMES kFunctions)
  target_compile_definitions(hexad_sql_${folder} PUBLIC ASIO_STANDALONE ASIO_NO_DEPRECATED)
  target_link_libraries(hexad_compute_sql INTERFACE hexad_sql_${folder})
  if(NOT folder STREQUAL wire) # sessions alone use it
    set(sql_below hexad_sql_${folder})
  endif()
endforeach()
target_link_libraries(hexad_sql_session PUBLIC hexad_sql_wire)

# hexad-compute alone needs these. They write a log, and the engine does not.
file(GLOB server_sources CONFIGURE_DEPENDS server/*.cc)
hexad_library(hexad_compute_server SOURCES ${server_sources} LINK hexad_compute_host hexad_process spdlog::spdlog)

add_executable(hexad-compute main.cc)
target_link_libraries(hexad-compute PRIVATE hexad_compute_server hexad_compute_sql hexad_process hexad_process_tls CLI11::CLI11)
