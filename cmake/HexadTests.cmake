# Test programs. tests/unit/quorum/path_test.cc is the test unit.path_test, the target unit_path_test, and
# build/tests/bin/unit_path_test.
#
# Most of a test's compilation goes to GoogleTest's headers and templates. So with HEXAD_TOGETHER up to sixteen
# tests of a folder are compiled as one source into one program. Their names in bin/ are links to it, and it
# runs the tests of the name that it was called by (tests/together_main.cc).
include(HexadGroups)

# The order of `ctest -j3`. The simulator takes one place, and what the others leave of the processors. Fast tests
# come first in the other two. A test of real processes takes both, unless it is one of a pair.
set(hexad_turn_sim COST 3000 RESOURCE_LOCK sim)
set(hexad_turn_fast COST 1000)
set(hexad_turn_compat RESOURCE_LOCK right)
set(hexad_when_idle chrt --idle 0)

# hexad_python_test(NAME SCRIPT ARGUMENT...): runs it with tests/harness on the path, and with Debian's Python, which has
# the database drivers.
function(hexad_python_test name script)
  cmake_path(ABSOLUTE_PATH script)
  add_test(NAME ${name} COMMAND env PYTHONPATH=${PROJECT_SOURCE_DIR}/tests /usr/bin/python3 ${script} ${ARGN})
  hexad_test_source(${name} ${script})
  if(ARGN MATCHES TARGET_FILE)
    hexad_test_runs(${name} runtime)
  endif()
endfunction()

# hexad_runs_alone(TEST...)
function(hexad_runs_alone)
  set_tests_properties(${ARGN} PROPERTIES LABELS cluster RESOURCE_LOCK "left;right")
endfunction()

# hexad_runs_in_pairs(left|right TEST...): tests that mostly wait, and judge no speed. One of each side runs at a time.
function(hexad_runs_in_pairs side)
  set_tests_properties(${ARGN} PROPERTIES LABELS cluster RESOURCE_LOCK ${side} COST 500)
endfunction()

# hexad_run_in(STEP TEST...): adds tests of this directory to a step of cluster-scripts/test: first, slow, asan or tsan.
# The target STEP_tests builds them. Tests labelled fast always run in first and asan; the rest default to second.
# Call it last: the functions above replace a test's labels.
foreach(step first slow asan tsan)
  add_custom_target(${step}_tests)
endforeach()
function(hexad_run_in step)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${step})
  foreach(test ${ARGN})
    string(REPLACE . _ target ${test})
    if(TARGET ${target})
      add_dependencies(${step}_tests ${target})
    endif()
  endforeach()
endfunction()

# hexad_exhaustive_cases(TEST CASE...): moves these cases of a fast test to the step slow, as the test TEST.exhaustive.
# tests/slow_under_asan.txt does the same for the sanitizers.
function(hexad_exhaustive_cases test)
  if(HEXAD_SANITIZE)
    return()
  endif()
  list(JOIN ARGN : cases)
  set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-${cases})
  get_test_property(${test} ENVIRONMENT environment)
  string(REPLACE . _ target ${test})
  math(EXPR timeout "3600 * ${HEXAD_PATIENCE}")
  add_test(NAME ${test}.exhaustive
           COMMAND ${hexad_when_idle} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${target} --gtest_filter=${cases})
  set_tests_properties(${test}.exhaustive PROPERTIES TIMEOUT ${timeout} ENVIRONMENT "${environment}" ${hexad_turn_sim}
                                                     LABELS slow FAIL_REGULAR_EXPRESSION "PASSED  . 0 tests")
  get_test_property(${test} HEXAD_SOURCE source)
  hexad_test_source(${test}.exhaustive ${PROJECT_SOURCE_DIR}/${source})
  hexad_test_runs(${test}.exhaustive ${target})
endfunction()

# hexad_tests(LABELS ... TIMEOUT ... LINK ... APART ... FIRST ...): every *_test.cc of this folder and below. Those with one
# label are one target: ninja fast_tests, ninja cluster_tests. The stems in APART get programs of their own. Those
# in FIRST share programs only with each other, so that the first tier compiles nothing that it does not run.
function(hexad_tests)
  cmake_parse_arguments(ARG "" "TIMEOUT" "LABELS;LINK;APART;FIRST" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 180)
  endif()
  math(EXPR ARG_TIMEOUT "${ARG_TIMEOUT} * ${HEXAD_PATIENCE} * ${HEXAD_SLOWNESS}")
  if(NOT TARGET ${ARG_LABELS}_tests)
    add_custom_target(${ARG_LABELS}_tests)
  endif()
  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
  foreach(source ${sources})
    get_filename_component(stem ${source} NAME_WE)
    set(target ${folder}_${stem})
    # Under TSan only a few tests are built.
    if(HEXAD_TOGETHER AND NOT HEXAD_SANITIZE STREQUAL thread AND NOT stem IN_LIST ARG_APART)
      set(suffix)
      if(stem IN_LIST ARG_FIRST)
        set(suffix _first)
      endif()
      hexad_share_program(${target} ${source} "${suffix}")
    else()
      hexad_test_program(${target} ${source})
      target_link_libraries(${target} PRIVATE GTest::gtest_main)
      set_target_properties(${target} PROPERTIES HEXAD_PROGRAM ${target})
    endif()
    hexad_test_needs(${target} LINK ${ARG_LINK})
    add_dependencies(${ARG_LABELS}_tests ${target})
    add_test(NAME ${folder}.${stem} COMMAND ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${target}
             WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${folder}.${stem} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT}
                                                      ${hexad_turn_${ARG_LABELS}})
    hexad_test_source(${folder}.${stem} ${source})
    if(ARG_LABELS STREQUAL cluster)
      hexad_runs_alone(${folder}.${stem})
    endif()
  endforeach()
endfunction()

# hexad_test_needs(TARGET LINK ... DEFINE ... SOURCES ... BUILT ...): libraries, macros, further sources, and
# programs that it starts.
function(hexad_test_needs target)
  cmake_parse_arguments(ARG "" "" "LINK;DEFINE;SOURCES;BUILT" ${ARGN})
  get_target_property(program ${target} HEXAD_PROGRAM)
  target_link_libraries(${program} PRIVATE ${ARG_LINK})
  target_compile_definitions(${program} PRIVATE ${ARG_DEFINE})
  target_sources(${program} PRIVATE ${ARG_SOURCES})
  if(ARG_BUILT)
    add_dependencies(${program} ${ARG_BUILT})
  endif()
endfunction()

# Clang with a precompiled header takes less than half of GCC's time for test code, and their objects link together.
option(HEXAD_CLANG_TESTS "In a GCC build, compile the tests with Clang if it is installed" ON)
find_program(CLANG_PROGRAM clang++-22)
if(HEXAD_CLANG_TESTS AND CLANG_PROGRAM AND HEXAD_TOGETHER AND NOT HEXAD_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(hexad_clang_instead ${PROJECT_SOURCE_DIR}/cmake/clang_instead ${CLANG_PROGRAM})
  set(hexad_test_header ${PROJECT_BINARY_DIR}/tests/precompiled.pch)
  file(GLOB installed_packages /var/lib/dpkg/status) # an upgraded header keeps its package's date
  add_custom_command(
    OUTPUT ${hexad_test_header}
    COMMAND ${hexad_clang_instead} c++ -std=c++20 -fpch-instantiate-templates -MD -MF ${hexad_test_header}.d
            -x c++-header ${PROJECT_SOURCE_DIR}/cmake/precompiled.h -o ${hexad_test_header}
    DEPENDS ${CLANG_PROGRAM} ${PROJECT_SOURCE_DIR}/cmake/clang_instead ${installed_packages}
    DEPFILE ${hexad_test_header}.d
    VERBATIM)
  add_custom_target(hexad_test_header DEPENDS ${hexad_test_header})
endif()

# hexad_test_code(TARGET...): compiles them quickly. The code under test keeps its compiler and its -O2.
function(hexad_test_code)
  if(HEXAD_SANITIZE)
    return()
  endif()
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE -O0 -g0 -Werror)
    if(hexad_clang_instead)
      set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${hexad_clang_instead}")
      target_compile_options(${target} PRIVATE "SHELL:-include-pch \"${hexad_test_header}\"")
      add_dependencies(${target} hexad_test_header)
    endif()
  endforeach()
endfunction()

function(hexad_test_program name)
  add_executable(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE hexad_flags GTest::gmock)
  hexad_test_code(${name})
  if(HEXAD_SANITIZE STREQUAL thread)
    target_link_libraries(${name} PRIVATE hexad_tsan_order)
  endif()
endfunction()

# Adds a test to the program of its folder that has room. What is compiled is a copy whose anonymous namespace
# has the test's name, so that two tests may have the same names for their own things.
function(hexad_share_program target source suffix)
  cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE path)
  cmake_path(GET path PARENT_PATH folder)
  string(MAKE_C_IDENTIFIER ${folder}${suffix} folder)
  get_property(before DIRECTORY PROPERTY HEXAD_${folder})
  set_property(DIRECTORY APPEND PROPERTY HEXAD_${folder} ${target})
  list(LENGTH before count)
  math(EXPR number "${count} / 16")
  set(program ${folder}_${number})
  set(together ${CMAKE_CURRENT_BINARY_DIR}/together)
  if(NOT TARGET ${program})
    hexad_test_program(${program} ${together}/${program}.cc)
    target_link_libraries(${program} PRIVATE hexad_together_main)
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${together})
    file(GENERATE OUTPUT ${together}/${program}.cc
         CONTENT "#include \"$<JOIN:$<TARGET_PROPERTY:${program},HEXAD_COPIES>,\"\n#include \">\"\n")
  endif()
  add_custom_command(
    OUTPUT ${together}/${path}
    COMMAND ${CMAKE_COMMAND} -D SOURCE=${source} -D PATH=${path} -D NAMESPACE=${target} -D OUTPUT=${together}/${path}
            -P ${PROJECT_SOURCE_DIR}/cmake/NameNamespace.cmake
    DEPENDS ${source} ${PROJECT_SOURCE_DIR}/cmake/NameNamespace.cmake
    VERBATIM)
  set_source_files_properties(${together}/${path} PROPERTIES HEADER_FILE_ONLY ON)
  target_sources(${program} PRIVATE ${together}/${path})
  set_property(TARGET ${program} APPEND PROPERTY HEXAD_COPIES ${path})

  add_custom_target(${target})
  add_dependencies(${target} ${program})
  set_target_properties(${target} PROPERTIES HEXAD_PROGRAM ${program})
  file(RELATIVE_PATH to ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${together}/${program})
  file(CREATE_LINK ${to} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${target} SYMBOLIC)
endfunction()
