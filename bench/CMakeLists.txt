add_subdirectory(floor)
add_subdirectory(peers/programs)
add_subdirectory(workload)

# The volume writer alone, without wires.
add_executable(writer_bench writer_bench.cc)
target_link_libraries(writer_bench PRIVATE hexad_quorum benchmark::benchmark_main)

# The segment store, next to the raw disk under it.
add_executable(store_bench store_bench.cc)
target_link_libraries(store_bench PRIVATE hexad_storage_node_store benchmark::benchmark_main)
