cmake_minimum_required(VERSION 3.25)
project(hexad VERSION 0.4.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
include(HexadOptions)
include(HexadDependencies)
include(HexadLayers)
include(HexadTargets)

# In the order of layers.txt.
add_subdirectory(quorum)
add_subdirectory(backtrack)
add_subdirectory(proto)
add_subdirectory(topology)
add_subdirectory(process/metrics)
if(NOT PROJECT_IS_TOP_LEVEL) # fetched by another project: hexad::engine, and nothing that it does not need
  add_subdirectory(compute)
  return()
endif()

enable_testing()
add_subdirectory(process)
add_subdirectory(storage-node)
add_subdirectory(compute)
add_subdirectory(files)
add_subdirectory(replication)
add_subdirectory(control)
add_subdirectory(servers)
add_subdirectory(launcher)
add_subdirectory(cli)
add_subdirectory(tests)
add_subdirectory(bench)

hexad_optimise_less(hexad_json hexad_control hexad_recovery hexad_servers hexad_launcher hexad_cli hexad-compute hexad-mount
                    hexad-storage-node hexad_sim_main)

# `hexad` and all that it starts: what cluster-scripts/quickstart builds.
add_custom_target(runtime DEPENDS hexad hexad-storage-node hexad-compute hexad-bench-floor)
# What is installed, and the default of cluster-scripts/build.
add_custom_target(programs DEPENDS hexad-sim)
add_dependencies(programs runtime)
if(HEXAD_SANITIZE) # these builds are for tests, and are not installed
  include(HexadPrecompiled)
  hexad_precompile_headers(${PROJECT_SOURCE_DIR})
else()
  include(HexadInstall)
endif()
