# Field lists for JSON. Its users do not compile the JSON library again.
hexad_library(hexad_json DIRECTORIES json LINK absl::statusor nlohmann_json::nlohmann_json)

# Operates any cluster over gRPC.
hexad_library(hexad_control DIRECTORIES . base certs jobs repair servers status
              LINK hexad_compute_host hexad_json)
target_link_libraries(hexad_control PRIVATE hexad_process)
if(CMAKE_CXX_COMPILER_ID MATCHES Clang) # from version 18, it mangles absl::Cord(std::string&&) unlike Debian's library
  target_compile_options(hexad_control PRIVATE -fclang-abi-compat=17)
endif()

# `hexad recover`, after a lost quorum. It uses only its two ports, so the simulator runs it too.
hexad_library(hexad_recovery DIRECTORIES recovery
              LINK hexad_compute_host hexad_storage_node_core hexad_json)
