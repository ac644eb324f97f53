# The product's libraries that the simulator runs.
set(sim_core_libraries hexad_base hexad_quorum hexad_backtrack hexad_storage_node_core hexad_compute_core hexad_compute_vfs
                       hexad_repair_core hexad_registers hexad_repair hexad_files_core hexad_mounted_files)

file(GLOB sim_sources CONFIGURE_DEPENDS *.cc checkers/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "(_test|/main|/heap)\\.cc$")
hexad_library(hexad_sim_world SOURCES ${sim_sources}
              LINK hexad_storage_node_memory hexad_compute_vfs hexad_mounted_files hexad_blocking_volume hexad_proto
                   hexad_process hexad_repair nlohmann_json::nlohmann_json)

add_library(hexad_sim_main OBJECT main.cc)
if(NOT HEXAD_SANITIZE)
  target_sources(hexad_sim_main PRIVATE heap.cc)
endif()
target_link_libraries(hexad_sim_main PRIVATE hexad_sim_world CLI11::CLI11)
target_compile_definitions(hexad_sim_main PRIVATE HEXAD_VERSION="${PROJECT_VERSION}")
add_executable(hexad-sim $<TARGET_OBJECTS:hexad_sim_main>)
set_target_properties(hexad-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${hexad_bin})
target_link_libraries(hexad-sim PRIVATE hexad_sim_world CLI11::CLI11)

if(HEXAD_COVERAGE)
  foreach(library ${sim_core_libraries})
    target_compile_options(${library} PRIVATE --coverage)
  endforeach()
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
