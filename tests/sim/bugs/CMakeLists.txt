# The bug bank: hexad-sim with one planted bug each (CONTRIBUTING.md). A bug is a text file; its
# program is hexad-sim's objects behind a changed copy of one source, whose functions take the place of
# theirs. Nobody pays for them who does not ask: ninja sim_bugs.
add_executable(bug_bank EXCLUDE_FROM_ALL bug_bank.cc)
target_link_libraries(bug_bank PRIVATE hexad_flags Threads::Threads)

# A bug's program has one source's functions twice, and the linker takes the first. Callers in the same object follow
# only if the compiler expects that, as for a shared library. So the cores are compiled again with -fPIC.
add_library(hexad_replaceable_cores OBJECT EXCLUDE_FROM_ALL)
foreach(library ${sim_core_libraries})
  get_target_property(sources ${library} SOURCES)
  get_target_property(directory ${library} SOURCE_DIR)
  list(FILTER sources EXCLUDE REGEX "/together/")
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${directory})
    target_sources(hexad_replaceable_cores PRIVATE ${source})
  endforeach()
endforeach()
hexad_compile_together(hexad_replaceable_cores)
target_link_libraries(hexad_replaceable_cores PRIVATE ${sim_core_libraries})
target_compile_options(hexad_replaceable_cores PRIVATE -fPIC -O1 -g0)

file(GLOB bugs CONFIGURE_DEPENDS *.bug)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${bugs})
list(TRANSFORM hexad_groups APPEND _bugs OUTPUT_VARIABLE bugs_of_groups)
add_custom_target(sim_bugs DEPENDS ${bugs_of_groups})
foreach(bug ${bugs})
  get_filename_component(name ${bug} NAME_WE)
  file(STRINGS ${bug} files REGEX "^--- file ")
  list(TRANSFORM files REPLACE "^--- file " "")
  list(REMOVE_DUPLICATES files)
  # Its test belongs to the group of the first file that it changes. 77: it was not built, and counts as skipped.
  add_test(NAME bug.${name} COMMAND bug_bank ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${name})
  set_tests_properties(bug.${name} PROPERTIES LABELS bugs TIMEOUT ${patience} SKIP_RETURN_CODE 77)
  list(GET files 0 first_file)
  hexad_test_source(bug.${name} ${PROJECT_SOURCE_DIR}/${first_file})
  hexad_test_runs(bug.${name} bug_bank hexad-sim-bug-${name})
  set(copies)
  foreach(file ${files})
    set(copy ${CMAKE_CURRENT_BINARY_DIR}/${name}/${file})
    add_custom_command(
      OUTPUT ${copy}
      COMMAND ${CMAKE_COMMAND} -DBUG=${bug} -DFILE=${file} -DSOURCE=${PROJECT_SOURCE_DIR}
              -DOUT=${copy} -P ${CMAKE_CURRENT_SOURCE_DIR}/plant.cmake
      DEPENDS ${bug} ${PROJECT_SOURCE_DIR}/${file} plant.cmake)
    list(APPEND copies ${copy})
  endforeach()
  file(STRINGS ${bug} test REGEX "^test: ")
  if(test)  # a unit test's program, which finds the changed file before the library's
    string(REGEX REPLACE "^test: unit_([^ ]+) .*" "\\1" test "${test}")
    file(GLOB_RECURSE test_source ${PROJECT_SOURCE_DIR}/tests/unit/${test}.cc)
    hexad_test_program(hexad-sim-bug-${name} EXCLUDE_FROM_ALL ${test_source} ${copies})
    if(files MATCHES "\\.h(;|$)")
      target_include_directories(hexad-sim-bug-${name} BEFORE PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${name})
    endif()
    get_target_property(test_program unit_${test} HEXAD_PROGRAM)
    get_target_property(test_libraries ${test_program} LINK_LIBRARIES)
    list(REMOVE_ITEM test_libraries hexad_together_main)
    # Linked by its name, an object library would come before the changed file.
    target_link_libraries(hexad-sim-bug-${name} PRIVATE $<TARGET_OBJECTS:hexad_replaceable_cores> ${sim_core_libraries}
                                                        ${test_libraries} GTest::gtest_main)
    # A library may have the file in one object with others: the first definition counts.
    target_link_options(hexad-sim-bug-${name} PRIVATE LINKER:--allow-multiple-definition)
    hexad_test_runs(bug.${name} unit_${test})
    continue()
  endif()
  add_library(bug-${name} OBJECT EXCLUDE_FROM_ALL ${copies})
  target_link_libraries(bug-${name} PRIVATE ${sim_core_libraries})
  target_compile_options(bug-${name} PRIVATE -O0 -g0) # it runs for a few seeds
  add_executable(hexad-sim-bug-${name} EXCLUDE_FROM_ALL
                 $<TARGET_OBJECTS:hexad_sim_main> $<TARGET_OBJECTS:bug-${name}> $<TARGET_OBJECTS:hexad_replaceable_cores>)
  target_link_libraries(hexad-sim-bug-${name} PRIVATE hexad_sim_replication CLI11::CLI11)
  target_link_options(hexad-sim-bug-${name} PRIVATE -s LINKER:--allow-multiple-definition)
  hexad_test_runs(bug.${name} hexad-sim)
endforeach()

# Every bug's text is where it was: no program is built for that.
add_test(NAME sim.bug_texts
         COMMAND ${CMAKE_COMMAND} -DBUGS=${CMAKE_CURRENT_SOURCE_DIR} -DSOURCE=${PROJECT_SOURCE_DIR}
                 -P ${CMAKE_CURRENT_SOURCE_DIR}/plant.cmake)
set_tests_properties(sim.bug_texts PROPERTIES LABELS fast)

file(CREATE_LINK ../../bin/hexad-sim ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/hexad-sim SYMBOLIC) # without a bug
