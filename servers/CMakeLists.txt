# Ring 0.
hexad_library(hexad_servers_core DIRECTORIES core LINK hexad_compute_core)

hexad_library(hexad_endpoint DIRECTORIES endpoint
              LINK hexad_servers_core hexad_process absl::synchronization nlohmann_json::nlohmann_json Threads::Threads)

add_subdirectory(parallel_query)

# Prepares and supervises stock database servers, wherever they run.
hexad_library(hexad_servers
              DIRECTORIES . checks commands engines hosts hosts/clones options pool replicas reports settings
              LINK hexad_control hexad_endpoint hexad_files hexad_program_tls OpenSSL::SSL PkgConfig::libpq PkgConfig::hiredis)
target_link_libraries(hexad_servers PRIVATE PkgConfig::mariadb)
hexad_embed(hexad_servers engines/scripts servers/engines/scripts.h hexad::servers)
