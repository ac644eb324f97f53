# The floor that Hexad is measured against: a library for `hexad bench`, and a program of its own.
hexad_library(hexad_floor SOURCES floor.cc floor_client.cc floor_streams.cc
              LINK hexad_quorum gRPC::grpc++ absl::status absl::statusor absl::strings
                   absl::synchronization hexad_process)

add_executable(hexad-bench-floor main.cc floor_file.cc floor_node.cc floor_sockets.cc)
hexad_compile_together(hexad-bench-floor)
target_link_libraries(hexad-bench-floor PRIVATE hexad_floor hexad_storage_node_store hexad_process
                                                 hexad_files_mount CLI11::CLI11 PkgConfig::fuse3)
