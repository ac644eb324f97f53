# Ring 0.
hexad_library(hexad_compute_core DIRECTORIES core core/deltas core/reads cache/core failover/core follow/core repair/core
                          replica/core
              LINK hexad_backtrack absl::btree absl::civil_time)

# compute/engine.h, registers and repairs. They reach the nodes through ports alone, so the simulator runs them too.
hexad_library(hexad_compute_engine DIRECTORIES repair
              SOURCES engine.cc place_text.cc host/blocking_volume.cc io/register_client.cc
              LINK hexad_compute_core hexad_proto absl::synchronization absl::time
              APART engine.cc place_text.cc) # programs that use only these link no gRPC

# Their connections and threads. Other projects link this as hexad::engine.
hexad_library(hexad_compute_host DIRECTORIES cache io host EXCEPT host/blocking_volume.cc io/register_client.cc
              LINK hexad_compute_engine hexad_topology hexad_metrics gRPC::grpc++ OpenSSL::Crypto Threads::Threads)
add_library(hexad::engine ALIAS hexad_compute_host)
set_target_properties(hexad_compute_host PROPERTIES EXPORT_NAME engine)
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

hexad_library(hexad_compute_pages DIRECTORIES pages LINK hexad_compute_core absl::synchronization)
hexad_library(hexad_compute_vfs DIRECTORIES sqlite LINK hexad_compute_pages SQLite::SQLite3)

hexad_library(hexad_compute_runners DIRECTORIES runners LINK absl::synchronization Threads::Threads)
target_compile_definitions(hexad_compute_runners PUBLIC ASIO_STANDALONE ASIO_NO_DEPRECATED)

hexad_library(hexad_compute_sql
              DIRECTORIES sql/values sql/language sql/functions sql/wire sql/catalogue sql/typing sql/session
              LINK hexad_compute_vfs hexad_compute_engine hexad_process re2::re2 OpenSSL::Crypto Threads::Threads
                   hexad_compute_runners nlohmann_json::nlohmann_json
              OWN_NAMES kFunctions)

# hexad-compute alone needs these. They write a log, and the engine does not.
hexad_library(hexad_compute_server DIRECTORIES server LINK hexad_compute_host hexad_process spdlog::spdlog)

# DynamoDB's API: ring 0, its commits on a volume, signatures and clients, HTTP, and the server.
hexad_library(hexad_dynamodb_core
              DIRECTORIES dynamodb/values dynamodb/tree dynamodb/expressions dynamodb/tables dynamodb/traffic
                          dynamodb/api dynamodb/api/backups dynamodb/api/partiql dynamodb/api/regions
              LINK hexad_quorum absl::str_format absl::civil_time absl::time simdjson::simdjson OpenSSL::Crypto)
hexad_library(hexad_dynamodb_host DIRECTORIES dynamodb/host LINK hexad_dynamodb_core hexad_compute_pages)
hexad_library(hexad_dynamodb_wire DIRECTORIES dynamodb/wire LINK hexad_dynamodb_core hexad_process PkgConfig::curl)
hexad_library(hexad_dynamodb_http DIRECTORIES dynamodb/http
              LINK hexad_dynamodb_wire hexad_compute_runners OpenSSL::SSL spdlog::spdlog Boost::headers ZLIB::ZLIB
              APART dynamodb/http/message.cc) # Boost has an Asio of its own
hexad_library(hexad_dynamodb_server DIRECTORIES dynamodb/server
              LINK hexad_dynamodb_host hexad_dynamodb_http hexad_compute_server)

add_executable(hexad-compute main.cc)
target_link_libraries(hexad-compute PRIVATE hexad_dynamodb_server hexad_compute_sql hexad_program_tls hexad_storage_accept
                      CLI11::CLI11)
