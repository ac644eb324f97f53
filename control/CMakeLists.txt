# Operates any cluster over gRPC.
file(GLOB control_sources CONFIGURE_DEPENDS *.cc base/*.cc certs/*.cc servers/*.cc status/*.cc repair/*.cc jobs/*.cc)
hexad_library(hexad_control SOURCES ${control_sources} LINK hexad_proto hexad_topology hexad_repair hexad_compute_host
              nlohmann_json::nlohmann_json
              APART "jobs/job.cc jobs/job_claim.cc jobs/job_codec.cc jobs/job_registers.cc")
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_control PRIVATE -fclang-abi-compat=17)
endif()

# `hexad recover`, after a lost quorum. It uses only its two ports, so the simulator runs it too.
file(GLOB recovery_sources CONFIGURE_DEPENDS recovery/*.cc)
hexad_library(hexad_recovery SOURCES ${recovery_sources}
              LINK hexad_repair hexad_compute_host hexad_storage_node_core nlohmann_json::nlohmann_json)
