# The hexad command.
hexad_library(hexad_cli
              DIRECTORIES . verbs verify bench bench/sweep demo console console/sessions console/volumes hosts jobs
                          replicas backup mirror status syntax faults chaos servers branches dynamodb guards history snapshots
              SOURCES sqlite/file_server.cc sqlite/read_lease.cc
              LINK hexad_launcher hexad_workload hexad_floor hexad_compute_vfs CLI11::CLI11 PkgConfig::libpq
                   PkgConfig::mariadb civetweb::civetweb absl::str_format SQLite::SQLite3 ZLIB::ZLIB
                   PkgConfig::libdeflate hexad_dynamodb_host
              OWN_NAMES Round)

set(page_folder ${CMAKE_CURRENT_SOURCE_DIR}/console/page)
if(NOT EXISTS ${page_folder}/index.html)
  set(page_folder ${CMAKE_CURRENT_BINARY_DIR}/page)
  file(WRITE ${page_folder}/index.html "<!doctype html><title>Hexad</title><p>The page of hexad console is not built in.")
endif()
hexad_embed(hexad_cli ${page_folder} cli/console/page_files.h hexad::console)
hexad_embed(hexad_cli bench/sweep/page cli/bench/sweep/page_files.h hexad::sweep)

# Loaded into programs that are not ours: of Hexad it has only what starts the other side, and it
# exports one symbol.
add_library(hexad_sqlite MODULE sqlite/extension.cc sqlite/remote_file.cc ../process/spawn.cc)
target_link_libraries(hexad_sqlite PRIVATE hexad_flags)
target_include_directories(hexad_sqlite PRIVATE ${SQLite3_INCLUDE_DIRS})
set_target_properties(hexad_sqlite PROPERTIES
                      PREFIX "" OUTPUT_NAME hexad-sqlite
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_options(hexad_sqlite PRIVATE
                    -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/sqlite/exports.map)

add_executable(hexad main.cc)
target_link_libraries(hexad PRIVATE hexad_cli hexad_process)
add_dependencies(hexad hexad-mount hexad-relay hexad_faults_preload hexad_sqlite hexad_user_filter
                 parallel_query_modules)

# No sanitizer in what is loaded into programs that may have none.
if(HEXAD_SANITIZE)
  target_compile_options(hexad_sqlite PRIVATE -fno-sanitize=all)
  target_link_options(hexad_sqlite PRIVATE -fno-sanitize=all)
endif()
