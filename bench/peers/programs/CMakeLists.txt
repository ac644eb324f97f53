# The programs of bench/peers/run. They build without any peer installed.
hexad_library(hexad_peers_loopback SOURCES loopback.cc LINK absl::status absl::statusor absl::strings)

add_executable(hexad-bench-dqlite dqlite_member.cc)
target_link_libraries(hexad-bench-dqlite PRIVATE hexad_peers_loopback hexad_faults ${CMAKE_DL_LIBS})
target_link_options(hexad-bench-dqlite PRIVATE LINKER:--export-dynamic-symbol=syscall)

add_executable(hexad-bench-peers main.cc dqlite_client.cc dynamodb_client.cc etcd_client.cc probes.cc upserts.cc)
target_link_libraries(hexad-bench-peers PRIVATE hexad_peers_loopback hexad_proto)
add_dependencies(hexad-bench-peers hexad-bench-dqlite)
