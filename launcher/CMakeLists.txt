# Runs clusters, database servers and jobs on this machine: for the command line, and for tests/cluster.
hexad_library(hexad_launcher
              DIRECTORIES . dynamodb machine replicas repair recovery hosts jobs runner servers servers/endpoint
                          servers/clones servers/hosts servers/options servers/replicas
                          servers/shards snapshots users
              LINK hexad_control hexad_recovery hexad_process hexad_program_tls hexad_faults hexad_endpoint hexad_files
                   hexad_replication_io hexad_servers hexad_dynamodb_wire)
hexad_embed(hexad_launcher machine launcher/machine/restart_loop.h hexad::launcher)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_launcher PRIVATE -fclang-abi-compat=17)
endif()

# What test clusters suffer: the relay between their processes, and what stands before libc in them.
hexad_library(hexad_faults SOURCES faults/link_rules.cc faults/pipe.cc faults/process_faults.cc
              faults/relay.cc
              LINK absl::status absl::statusor absl::strings)
add_executable(hexad-relay faults/relay_main.cc)
target_link_libraries(hexad-relay PRIVATE hexad_faults hexad_storage_accept)
# Loaded before libc.
add_library(hexad_faults_preload MODULE faults/preload.cc)
target_link_libraries(hexad_faults_preload PRIVATE hexad_flags absl::statusor
                      ${CMAKE_DL_LIBS})
set_target_properties(hexad_faults_preload PROPERTIES
                      PREFIX "" OUTPUT_NAME hexad-faults-preload
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# No sanitizer in what is loaded into programs that may have none.
if(HEXAD_SANITIZE)
  target_compile_options(hexad_faults_preload PRIVATE -fno-sanitize=all)
  target_link_options(hexad_faults_preload PRIVATE -fno-sanitize=all)
endif()
