# The target next_release links the programs' own objects again, with next_release.cc, into tests/next-release.
# The linker then has no reason to take proto/release.cc from its archive.
if(HEXAD_SANITIZE) # no upgrade test runs there
  return()
endif()
add_library(hexad_next_release OBJECT next_release.cc)
target_link_libraries(hexad_next_release PRIVATE hexad_flags)
add_custom_target(next_release)
foreach(program hexad hexad-storage-node hexad-compute hexad-mount)
  set(target next_${program})
  add_executable(${target} $<TARGET_OBJECTS:${program}>)
  get_target_property(libraries ${program} LINK_LIBRARIES)
  target_link_libraries(${target} PRIVATE hexad_next_release ${libraries})
  target_link_options(${target} PRIVATE -s $<TARGET_PROPERTY:${program},LINK_OPTIONS>)
  set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX OUTPUT_NAME ${program}
                                             RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/next-release)
  add_dependencies(${target} ${program})
  add_dependencies(next_release ${target})
endforeach()
add_dependencies(cluster_tests next_release)
