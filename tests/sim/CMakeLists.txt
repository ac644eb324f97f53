# The cores once more, with the simulator's hooks compiled in (quorum/base/marks.h). As objects, so
# that they come before the archives without hooks, which proto's codec is built on and from which
# nothing is left to be taken.
file(GLOB sim_core_sources CONFIGURE_DEPENDS
     ${PROJECT_SOURCE_DIR}/quorum/*.cc ${PROJECT_SOURCE_DIR}/quorum/*/*.cc
     ${PROJECT_SOURCE_DIR}/backtrack/*.cc ${PROJECT_SOURCE_DIR}/storage-node/log/*.cc ${PROJECT_SOURCE_DIR}/storage-node/core/*.cc
     ${PROJECT_SOURCE_DIR}/compute/core/*.cc ${PROJECT_SOURCE_DIR}/compute/sqlite/*.cc
     ${PROJECT_SOURCE_DIR}/compute/repair/*.cc ${PROJECT_SOURCE_DIR}/compute/repair/core/*.cc
     ${PROJECT_SOURCE_DIR}/compute/io/register_client.cc
     ${PROJECT_SOURCE_DIR}/compute/files/core/*.cc ${PROJECT_SOURCE_DIR}/compute/files/mount/mounted_files*.cc)
add_library(hexad_sim_cores OBJECT ${sim_core_sources})
set(sim_core_libraries hexad_compute_vfs hexad_mounted_files hexad_repair hexad_storage_node_core)
target_link_libraries(hexad_sim_cores PRIVATE ${sim_core_libraries})
target_compile_definitions(hexad_sim_cores PRIVATE HEXAD_SIM)
hexad_compile_together(hexad_sim_cores)
if(HEXAD_BUGS)
  # A planted bug's program has a source's functions twice, and the linker takes the first. That holds for callers
  # in the same object only if the compiler expects it, as for a shared library. hexad-sim would lose a seventh by it.
  get_target_property(sources hexad_sim_cores SOURCES)
  add_library(hexad_replaceable_cores OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(hexad_replaceable_cores PRIVATE ${sim_core_libraries})
  target_compile_definitions(hexad_replaceable_cores PRIVATE HEXAD_SIM)
  target_compile_options(hexad_replaceable_cores PRIVATE -fPIC)
endif()

file(GLOB sim_sources CONFIGURE_DEPENDS *.cc checkers/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "(_test|/main|/heap)\\.cc$")
hexad_library(hexad_sim_world SOURCES ${sim_sources}
              LINK hexad_storage_node_memory hexad_compute_vfs hexad_mounted_files hexad_blocking_volume hexad_proto
                   hexad_repair nlohmann_json::nlohmann_json)

add_library(hexad_sim_main OBJECT main.cc)
if(NOT HEXAD_SANITIZE)
  target_sources(hexad_sim_main PRIVATE heap.cc)
endif()
target_link_libraries(hexad_sim_main PRIVATE hexad_sim_world CLI11::CLI11)
target_compile_definitions(hexad_sim_main PRIVATE HEXAD_VERSION="${PROJECT_VERSION}")
add_executable(hexad-sim $<TARGET_OBJECTS:hexad_sim_main> $<TARGET_OBJECTS:hexad_sim_cores>)
target_link_libraries(hexad-sim PRIVATE hexad_sim_world CLI11::CLI11)

if(HEXAD_COVERAGE)
  target_compile_options(hexad_sim_cores PRIVATE --coverage)
  target_compile_definitions(hexad_sim_world PRIVATE HEXAD_COVERAGE)
  target_link_options(hexad-sim PRIVATE --coverage)
endif()

hexad_tests(LABELS fast LINK hexad_sim_world)

# The first part of the standard campaign (the long form: all of it, with every mark), some seeds twice for equal
# traces, and a crash at each of many steps. Under a sanitizer a few, for what it sees.
math(EXPR patience "3600 * ${HEXAD_PATIENCE}") # they wait for idle processors
set(sim ${hexad_when_idle} $<TARGET_FILE:hexad-sim>)
if(HEXAD_SANITIZE)
  add_test(NAME sim.seeds COMMAND ${sim} --seeds 1..20 --no-minimize)
  add_test(NAME sim.sweep COMMAND ${sim} --sweep --seed 1 --points 40)
  add_test(NAME sim.sql COMMAND ${sim} --sql --seeds 1..10 --no-minimize)
  add_test(NAME sim.files COMMAND ${sim} --files --seeds 1..10 --no-minimize)
  add_test(NAME sim.repair COMMAND ${sim} --repair --seeds 1..5 --no-minimize)
else()
  if(HEXAD_PATIENCE GREATER 1) # cluster-scripts/test --long
    add_test(NAME sim.campaign COMMAND ${sim} --campaign standard)
    add_test(NAME sim.sql COMMAND ${sim} --sql --seeds 1..200)
    add_test(NAME sim.seeds COMMAND ${sim} --seeds 1..100 --twice)
    add_test(NAME sim.sweep COMMAND ${sim} --sweep --seed 1 --points 3000)
    add_test(NAME sim.files COMMAND ${sim} --files --seeds 1..100)
  else()
    add_test(NAME sim.campaign COMMAND ${sim} --seeds 1..300)
    add_test(NAME sim.sql COMMAND ${sim} --sql --seeds 1..30)
    add_test(NAME sim.seeds COMMAND ${sim} --seeds 1..25 --twice)
    add_test(NAME sim.sweep COMMAND ${sim} --sweep --seed 1 --points 600)
    add_test(NAME sim.files COMMAND ${sim} --files --seeds 1..30)
  endif()
  add_test(NAME sim.repair COMMAND ${sim} --repair --seeds 1..70)
  add_test(NAME sim.repair_twice COMMAND ${sim} --repair --seeds 71..80 --twice)
  set_tests_properties(sim.campaign sim.repair_twice PROPERTIES LABELS sim TIMEOUT ${patience} ${hexad_turn_sim})
endif()
set_tests_properties(sim.seeds sim.sweep sim.sql sim.files sim.repair PROPERTIES LABELS sim TIMEOUT ${patience} ${hexad_turn_sim})

if(HEXAD_BUGS)
  add_subdirectory(bugs)
endif()
