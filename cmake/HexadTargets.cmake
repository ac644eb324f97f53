include(HexadUnity)

# hexad_library(NAME DIRECTORIES ... EXCEPT ... SOURCES ... LINK ... APART ... OWN_NAMES ...): the sources in DIRECTORIES,
# other than main.cc, tests and EXCEPT, and SOURCES. It links what layers.txt lets it include, and nothing else of ours.
# Ring 0 links nothing but Abseil's status and strings besides, so that a forbidden use fails to link as well.
#
# Each library is at least one compilation, which spends seconds on headers. So add to a library where you can.
function(hexad_library name)
  cmake_parse_arguments(ARG "" "" "DIRECTORIES;EXCEPT;SOURCES;LINK;APART;OWN_NAMES" ${ARGN})
  set(sources)
  foreach(directory ${ARG_DIRECTORIES})
    file(GLOB found CONFIGURE_DEPENDS ${directory}/*.cc)
    list(FILTER found EXCLUDE REGEX "(/main|_test)\\.cc$")
    list(APPEND sources ${found})
  endforeach()
  hexad_absolute_paths(sources ARG_EXCEPT ARG_SOURCES)
  list(REMOVE_ITEM sources ${ARG_EXCEPT})
  add_library(${name} STATIC ${sources} ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC hexad_flags ${ARG_LINK})
  hexad_check_layers(${name} ${ARG_LINK})
  hexad_compile_together(${name} APART ${ARG_APART} OWN_NAMES ${ARG_OWN_NAMES})
endfunction()

# hexad_embed(TARGET DIRECTORY HEADER NAMESPACE): defines what HEADER declares, from the shell scripts or the web page in
# DIRECTORY (EmbedFiles.cmake).
function(hexad_embed target directory header space)
  cmake_path(ABSOLUTE_PATH directory)
  string(MAKE_C_IDENTIFIER ${header} stem)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${stem}.cc)
  set(script ${PROJECT_SOURCE_DIR}/cmake/EmbedFiles.cmake)
  file(GLOB files CONFIGURE_DEPENDS ${directory}/*)
  add_custom_command(
    OUTPUT ${source}
    COMMAND ${CMAKE_COMMAND} -D FOLDER=${directory} -D HEADER=${header} -D SPACE=${space} -D OUTPUT=${source} -P ${script}
    DEPENDS ${files} ${script}
    VERBATIM)
  target_sources(${target} PRIVATE ${source})
endfunction()

# hexad_absolute_paths(LIST...): makes the paths in these variables absolute and normal.
function(hexad_absolute_paths)
  foreach(variable ${ARGN})
    set(paths)
    foreach(path ${${variable}})
      cmake_path(ABSOLUTE_PATH path NORMALIZE)
      list(APPEND paths ${path})
    endforeach()
    set(${variable} ${paths} PARENT_SCOPE)
  endforeach()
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
