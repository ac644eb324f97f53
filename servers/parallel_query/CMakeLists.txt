# hexad-parallel-query-VERSION.so, for each of Debian's postgresql-server-dev packages that is installed.
# This directory is also a project of its own, for another server (docs/guides/parallel-query.md):
#
#   cmake -S DIRECTORY -B /tmp/module -DPG_CONFIG=/path/to/pg_config -DMODULE_DIR=/usr/lib/hexad && cmake --build /tmp/module
cmake_minimum_required(VERSION 3.25)
project(hexad_parallel_query LANGUAGES C)

if(PROJECT_IS_TOP_LEVEL)
  if(NOT PG_CONFIG OR NOT MODULE_DIR)
    message(FATAL_ERROR "Set PG_CONFIG to the server's pg_config, and MODULE_DIR to the directory of Hexad's programs")
  endif()
  execute_process(COMMAND ${PG_CONFIG} --includedir-server OUTPUT_VARIABLE headers OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  if(NOT EXISTS ${headers}/postgres.h)
    message(FATAL_ERROR "${headers} lacks the server's headers: install postgresql-server-dev-VERSION")
  endif()
  set(configurations ${headers}/pg_config.h)
  # A server that was built with an older glibc, as conda-forge's are, may include this. It is part of locale.h now.
  file(WRITE ${PROJECT_BINARY_DIR}/missing/xlocale.h "#include <locale.h>\n")
  add_compile_options(-idirafter ${PROJECT_BINARY_DIR}/missing)
else()
  set(MODULE_DIR ${hexad_bin})
  file(GLOB configurations CONFIGURE_DEPENDS /usr/include/postgresql/1[5-8]/server/pg_config.h)
  # The server has no sanitizer.
  set_directory_properties(PROPERTIES COMPILE_OPTIONS "" LINK_OPTIONS "")
endif()

add_custom_target(parallel_query_modules)
file(GLOB sources CONFIGURE_DEPENDS *.c)
foreach(configuration ${configurations})
  file(STRINGS ${configuration} version REGEX "define PG_MAJORVERSION_NUM")
  string(REGEX MATCH "[0-9]+$" version "${version}")
  if(NOT version MATCHES "^1[5-8]$")
    message(FATAL_ERROR "Parallel query needs PostgreSQL 15 to 18, and ${configuration} is of another version")
  endif()
  set(module hexad-parallel-query-${version})
  cmake_path(GET configuration PARENT_PATH headers)
  add_library(${module} MODULE ${sources})
  add_dependencies(parallel_query_modules ${module})
  target_include_directories(${module} PRIVATE ../..)
  target_include_directories(${module} SYSTEM PRIVATE ${headers} ${headers}/../..)
  # As PostgreSQL compiles itself. Its callbacks have parameters that few functions need.
  target_compile_options(${module} PRIVATE -O2 -fwrapv -fno-strict-aliasing -Wall -Wextra -Wno-unused-parameter
                                           $<$<BOOL:${HEXAD_WERROR}>:-Werror>)
  target_compile_definitions(${module} PRIVATE _GNU_SOURCE)
  target_link_libraries(${module} PRIVATE m)
  target_link_options(${module} PRIVATE LINKER:-Bsymbolic) # another module may have the same names
  set_target_properties(${module} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${MODULE_DIR})
  add_custom_command(TARGET ${module} POST_BUILD COMMAND chmod a+r $<TARGET_FILE:${module}>)
  install(TARGETS ${module} LIBRARY DESTINATION lib/hexad)
endforeach()
