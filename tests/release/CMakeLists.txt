# The target NAME_release links the programs' own objects again, with NAME_release.cc, into tests/NAME-release.
# The linker then has no reason to take proto/release.cc from its archive.
if(HEXAD_SANITIZE) # no upgrade test runs there
  return()
endif()
function(hexad_pretend_release name)
  add_library(hexad_${name}_release OBJECT ${name}_release.cc)
  target_link_libraries(hexad_${name}_release PRIVATE hexad_flags)
  add_custom_target(${name}_release)
  foreach(program ${ARGN})
    set(target ${name}_${program})
    add_executable(${target} $<TARGET_OBJECTS:${program}>)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    target_link_libraries(${target} PRIVATE hexad_${name}_release ${libraries})
    target_link_options(${target} PRIVATE -s $<TARGET_PROPERTY:${program},LINK_OPTIONS>)
    set_target_properties(${target} PROPERTIES LINKER_LANGUAGE CXX OUTPUT_NAME ${program}
                                               RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/${name}-release)
    add_dependencies(${target} ${program})
    add_dependencies(${name}_release ${target})
  endforeach()
  add_dependencies(cluster_tests ${name}_release)
endfunction()

hexad_pretend_release(previous hexad-storage-node)
hexad_pretend_release(next hexad hexad-storage-node hexad-compute hexad-mount)
