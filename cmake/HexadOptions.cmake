# How everything is compiled: the language, warnings, sanitizers, ccache and mold.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(hexad_bin ${PROJECT_BINARY_DIR}/bin) # users put it on their PATH, so tests go to tests/bin
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${hexad_bin})

set(HEXAD_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")
set(HEXAD_PATIENCE 1 CACHE STRING "Tests may take so many times as long (cluster-scripts/test --long)")
option(HEXAD_WERROR "Fail on a warning in the programs too, not only in the tests; CI sets it" OFF)
option(HEXAD_COVERAGE "Count the lines that hexad-sim runs in the cores (cluster-scripts/coverage)" OFF)
option(HEXAD_TOGETHER "Compile libraries many sources at a time: sooner from nothing, later after an edit" ON)
option(HEXAD_BUGS "The bug bank of tests/sim/bugs, which compiles the simulator's cores once more" ON)
option(HEXAD_USE_AFTER_RETURN "ASan also finds uses of a stack frame after its return, which costs a third more" OFF)
option(HEXAD_FUZZERS "Build the libFuzzer targets (Clang only)" OFF)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")

add_library(hexad_flags INTERFACE)
target_include_directories(hexad_flags INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
                                                 $<INSTALL_INTERFACE:include/hexad>)
target_compile_features(hexad_flags INTERFACE cxx_std_20)
if(PROJECT_IS_TOP_LEVEL) # other projects choose their own warnings
  set(warnings -Wall -Wextra)
endif()
if(HEXAD_WERROR)
  list(APPEND warnings -Werror)
endif()
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # GCC 12 reports the unused alternatives of every std::variant that it inlines a move of.
  list(APPEND warnings -Wno-maybe-uninitialized)
endif()
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
  # Clang 22 reports a deprecated call inside libstdc++ 12's std::stable_sort. GCC still reports ours.
  list(APPEND warnings -Wthread-safety -Wno-deprecated-declarations)
  # It also rejects the compile-time check of format strings in Debian 13's fmt 10.1. GCC still checks them.
  add_compile_definitions(FMT_CONSTEVAL=)
endif()
target_compile_options(hexad_flags INTERFACE "$<BUILD_INTERFACE:${warnings}>")

# A sanitizer's report needs lines, not speed; unoptimised code compiles in a third of the time, and
# nothing that it would report has been optimised away.
set(HEXAD_SLOWNESS 1)
if(HEXAD_SANITIZE)
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O0 -g1")
  set(HEXAD_SLOWNESS 5)  # tests have so many times their patience
endif()
if(HEXAD_SANITIZE STREQUAL "address")
  # The standard library's own checks find what lies inside of a buffer's capacity. UBSan's checks of
  # other people's headers would take a quarter of the time that everything compiles.
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
                      -fsanitize-ignorelist=${CMAKE_CURRENT_LIST_DIR}/ubsan_ignores.txt)
  add_link_options(-fsanitize=address,undefined)
  if(NOT HEXAD_USE_AFTER_RETURN)
    add_compile_options(-fsanitize-address-use-after-return=never)
  endif()
elseif(HEXAD_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread -fno-omit-frame-pointer)
  add_link_options(-fsanitize=thread)
elseif(HEXAD_SANITIZE)
  message(FATAL_ERROR "HEXAD_SANITIZE is '${HEXAD_SANITIZE}': address, thread or empty")
endif()

# GCC compiles large sources in nine tenths of the time if it seldom collects its garbage, and takes a third more memory.
cmake_host_system_information(RESULT machine QUERY TOTAL_PHYSICAL_MEMORY NUMBER_OF_LOGICAL_CORES)
list(JOIN machine " / " mib_of_core)
math(EXPR mib_of_core "${mib_of_core}")
if(PROJECT_IS_TOP_LEVEL AND HEXAD_TOGETHER AND CMAKE_CXX_COMPILER_ID STREQUAL GNU AND mib_of_core GREATER 6000)
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()

find_program(CCACHE_PROGRAM ccache)
if(HEXAD_SANITIZE AND CMAKE_CXX_COMPILER_ID MATCHES Clang)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_LIST_DIR}/cached_clang)
elseif(CCACHE_PROGRAM AND NOT HEXAD_SANITIZE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
endif()

find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()
