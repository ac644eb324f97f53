# Precompiled headers for the sanitizer builds, which otherwise spend a third of their time parsing libraries' headers.
# Other builds compile the programs without. The preset dev notices a missing #include.

# hexad_precompile_headers(DIRECTORY): applies to the programs and static libraries in and below it. Clang accepts
# a header only with the options that it was compiled with, so each set of options gets one.
function(hexad_precompile_headers directory)
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(NOT type MATCHES "EXECUTABLE|STATIC_LIBRARY")
      continue()
    endif()
    get_property(options TARGET ${target} PROPERTY COMPILE_OPTIONS)
    string(REPLACE ${PROJECT_SOURCE_DIR} "" key "${options}") # ccache shares dependency files between checkouts
    string(MD5 key "${key}")
    set(header precompiled_${key})
    if(NOT TARGET ${header})
      file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cc CONTENT "")
      add_library(${header} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/empty.cc)
      target_compile_options(${header} PRIVATE ${options} -pthread)
      target_precompile_headers(${header} PRIVATE ${PROJECT_SOURCE_DIR}/cmake/precompiled.h)
    endif()
    target_compile_options(${target} PRIVATE -pthread)
    target_precompile_headers(${target} REUSE_FROM ${header})
  endforeach()
  get_directory_property(subdirectories DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(subdirectory ${subdirectories})
    hexad_precompile_headers(${subdirectory})
  endforeach()
endfunction()
