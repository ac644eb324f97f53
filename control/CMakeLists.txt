# Operates any cluster over gRPC.
hexad_library(hexad_control DIRECTORIES . certs jobs repair status
              LINK hexad_compute_host hexad_json hexad_process)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_control PRIVATE -fclang-abi-compat=17)
endif()

# `hexad recover`, after a lost quorum. It uses only its two ports, so the simulator runs it too.
hexad_library(hexad_recovery DIRECTORIES recovery
              LINK hexad_compute_host hexad_storage_node_core hexad_json)
