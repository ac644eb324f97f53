# hexad_library(NAME SOURCES ... LINK ...): links what layers.txt lets it include, and nothing else of ours.
# Ring 0 links nothing but Abseil's status and strings besides, so that a forbidden use fails to link as well.
function(hexad_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;APART;OWN_NAMES" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC hexad_flags ${ARG_LINK})
  hexad_check_layers(${name} ${ARG_LINK})
  hexad_compile_together(${name} APART ${ARG_APART} OWN_NAMES ${ARG_OWN_NAMES})
endfunction()

# hexad_compile_together(NAME APART ... OWN_NAMES ...): a unity build (HEXAD_TOGETHER). The target's sources are compiled
# 24 at a time, so their headers are parsed once: 0.4 of the work.
#
#   APART      sources whose private names collide with another source's ("redefinition of ..."). Each argument is a
#              unity group of its own: "a.cc b.cc".
#   OWN_NAMES  private names that many sources use. Each source's copy is renamed.
#
# CMake's UNITY_BUILD includes sources by absolute path, so two checkouts would share nothing in ccache.
function(hexad_compile_together name)
  cmake_parse_arguments(ARG "" "" "APART;OWN_NAMES" ${ARGN})
  if(NOT HEXAD_TOGETHER)
    return()
  endif()
  get_target_property(sources ${name} SOURCES)
  foreach(group ${ARG_APART})
    separate_arguments(group)
    list(TRANSFORM group PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    list(REMOVE_ITEM sources ${group})
    list(GET group 0 first)
    cmake_path(GET first STEM stem)
    hexad_unity_source(${name} ${stem} "${group}" "${ARG_OWN_NAMES}")
  endforeach()
  list(LENGTH sources count)
  math(EXPR last "${count} - 1")
  foreach(first RANGE 0 ${last} 24)
    list(SUBLIST sources ${first} 24 group)
    hexad_unity_source(${name} ${first} "${group}" "${ARG_OWN_NAMES}")
  endforeach()
endfunction()

# Replaces `sources` in `target` by one generated source that includes them.
function(hexad_unity_source target suffix sources own_names)
  set(text)
  foreach(source ${sources})
    set_source_files_properties(${source} PROPERTIES HEADER_FILE_ONLY ON)
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    cmake_path(GET source STEM stem)
    set(lines "#include \"${source}\"")
    foreach(own ${own_names})
      set(lines "#define ${own} ${own}_${stem}\n${lines}\n#undef ${own}")
    endforeach()
    string(APPEND text "${lines}\n")
  endforeach()
  set(unity ${CMAKE_CURRENT_BINARY_DIR}/together/${target}_${suffix}.cc)
  file(CONFIGURE OUTPUT ${unity} CONTENT "${text}" @ONLY)
  target_sources(${target} PRIVATE ${unity})
endfunction()

# hexad_optimise_less(TARGET...): code that no request waits for (the command line, the launcher, mains) compiles in
# two thirds of the time.
function(hexad_optimise_less)
  if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT HEXAD_SANITIZE)
    foreach(target ${ARGN})
      target_compile_options(${target} PRIVATE -O1)
    endforeach()
  endif()
endfunction()
