# Runs a cluster on this machine: for the command line, and for tests/cluster.
file(GLOB launcher_sources CONFIGURE_DEPENDS *.cc machine/*.cc replicas/*.cc)
hexad_library(hexad_launcher SOURCES ${launcher_sources}
              LINK hexad_control hexad_process hexad_topology hexad_faults hexad_endpoint nlohmann_json::nlohmann_json
              OWN_NAMES Absolute kServeTimeout)
target_compile_definitions(hexad_launcher PUBLIC HEXAD_VERSION="${PROJECT_VERSION}")
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_launcher PRIVATE -fclang-abi-compat=17)
endif()

# The local side of repairs: adding and removing nodes, and setting their data aside.
file(GLOB repair_sources CONFIGURE_DEPENDS repair/*.cc)
hexad_library(hexad_launcher_repair SOURCES ${repair_sources} LINK hexad_launcher)

# The local processes and files of `hexad recover`.
file(GLOB recovery_sources CONFIGURE_DEPENDS recovery/*.cc)
hexad_library(hexad_launcher_recovery SOURCES ${recovery_sources} LINK hexad_launcher_repair hexad_recovery)

# Database servers on the files of volumes: their recipes and supervisors.
file(GLOB engine_sources CONFIGURE_DEPENDS engines/*.cc servers/*.cc servers/endpoint/*.cc servers/hosts/*.cc
     servers/pool/*.cc)
file(GLOB replica_sources CONFIGURE_DEPENDS servers/replicas/*.cc)
hexad_library(hexad_engines SOURCES ${engine_sources} ${replica_sources}
              LINK hexad_launcher hexad_metrics hexad_process_tls hexad_overlay_control OpenSSL::Crypto PkgConfig::libpq PkgConfig::hiredis)

# Backups and mirrors: how commands register them, and the process that runs them.
file(GLOB jobs_sources CONFIGURE_DEPENDS jobs/*.cc)
hexad_library(hexad_launcher_jobs SOURCES ${jobs_sources} LINK hexad_launcher hexad_grpc_site hexad_backup_store)
file(GLOB runner_sources CONFIGURE_DEPENDS runner/*.cc)
hexad_library(hexad_runner SOURCES ${runner_sources} LINK hexad_launcher_jobs hexad_engines hexad_backup)

# Clusters on hosts: `hexad init`, `join` and `up`. The bundle's decoder is apart, for its fuzzer.
hexad_library(hexad_bundle SOURCES hosts/bundle.cc hosts/tar.cc
              LINK hexad_base absl::statusor absl::str_format nlohmann_json::nlohmann_json)
file(GLOB hosts_sources CONFIGURE_DEPENDS hosts/*.cc)
list(FILTER hosts_sources EXCLUDE REGEX "/(bundle|tar)\\.cc$")
hexad_library(hexad_hosts SOURCES ${hosts_sources} LINK hexad_bundle hexad_engines)

# What test clusters suffer: the relay between their processes, and what stands before libc in them.
hexad_library(hexad_faults SOURCES faults/link_rules.cc faults/pipe.cc faults/process_faults.cc
              faults/relay.cc
              LINK absl::status absl::statusor absl::strings)
add_executable(hexad-relay faults/relay_main.cc)
target_link_libraries(hexad-relay PRIVATE hexad_faults hexad_process)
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
