# The product's libraries that the simulator runs.
set(sim_core_libraries hexad_quorum hexad_backtrack hexad_storage_node_core hexad_compute_core hexad_compute_engine
                       hexad_compute_vfs hexad_files_core hexad_files hexad_recovery hexad_replication_core
                       hexad_replication)

hexad_library(hexad_sim_world DIRECTORIES . checkers heal lease recover spread EXCEPT heap.cc
              LINK hexad_storage_node_memory hexad_compute_vfs hexad_files hexad_process hexad_recovery)
hexad_library(hexad_sim_replication DIRECTORIES replication serving LINK hexad_sim_world hexad_replication
              OWN_NAMES kReplicas)
hexad_optimise_less(hexad_sim_replication)

add_library(hexad_sim_main OBJECT main.cc)
if(NOT HEXAD_SANITIZE)
  target_sources(hexad_sim_main PRIVATE heap.cc)
endif()
target_link_libraries(hexad_sim_main PRIVATE hexad_sim_world CLI11::CLI11)
add_executable(hexad-sim $<TARGET_OBJECTS:hexad_sim_main>)
set_target_properties(hexad-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${hexad_bin})
target_link_libraries(hexad-sim PRIVATE hexad_sim_replication CLI11::CLI11)

if(HEXAD_COVERAGE)
  foreach(library ${sim_core_libraries})
    target_compile_options(${library} PRIVATE --coverage)
  endforeach()
  target_compile_definitions(hexad_sim_world PRIVATE HEXAD_COVERAGE)
  target_link_options(hexad-sim PRIVATE --coverage)
endif()

if(HEXAD_SANITIZE) # these test the simulator, not the product, and CI has no time to compile it twice
  hexad_tests(LABELS clang LINK hexad_sim_replication APART checkers_replication_test)
else()
  hexad_tests(LABELS fast LINK hexad_sim_replication APART checkers_replication_test)
endif()

# hexad_sim_test(NAME LABEL OPTION...): a run of hexad-sim at idle priority. LABEL is a step of cluster-scripts/test.
math(EXPR patience "3600 * ${HEXAD_PATIENCE}")
function(hexad_sim_test name label)
  add_test(NAME sim.${name} COMMAND ${hexad_when_idle} $<TARGET_FILE:hexad-sim> ${ARGN})
  set_tests_properties(sim.${name} PROPERTIES LABELS "sim;${label}" TIMEOUT ${patience} ${hexad_turn_sim})
endfunction()

if(HEXAD_SANITIZE) # a seed takes 70 times as long; the step clang runs these
  hexad_sim_test(seeds clang --seeds 1..20 --no-minimize)
  hexad_sim_test(sweep clang --sweep --seed 1 --points 40)
  hexad_sim_test(sql clang --sql --seeds 1..10 --no-minimize)
  hexad_sim_test(files clang --files --seeds 1..10 --no-minimize)
  hexad_sim_test(heal clang --heal --seeds 1..5 --no-minimize)
  hexad_sim_test(recover clang --recover --seeds 1..5 --no-minimize)
  hexad_sim_test(lease clang --lease --seeds 1..4 --no-minimize)
  hexad_sim_test(spread clang --spread --seed 3 --quiet --no-minimize)
  hexad_sim_test(backup clang --backup --seeds 1..2 --no-minimize)
  hexad_sim_test(mirror clang --mirror --seeds 1..2 --no-minimize)
  hexad_sim_test(replica clang --replica --seeds 1..3 --no-minimize)
  hexad_sim_test(overlay clang --overlay --seeds 1..20)
  hexad_sim_test(endpoint clang --endpoint --seeds 1..50)
  hexad_sim_test(repair clang --repair --seeds 1..5 --no-minimize)
else()
  set(long $<NOT:$<EQUAL:${HEXAD_PATIENCE},1>>) # cluster-scripts/test --long
  hexad_sim_test(campaign first --seeds 1..300)
  hexad_sim_test(sql first --sql --seeds 1..$<IF:${long},200,30>)
  hexad_sim_test(files first --files --seeds 1..$<IF:${long},100,30>)
  hexad_sim_test(repair_twice first --repair --seeds 71..80 --twice)
  hexad_sim_test(heal first --heal --seeds 1..$<IF:${long},2000,60>)
  hexad_sim_test(forks first --forks --seeds 1..$<IF:${long},2000,30>)
  hexad_sim_test(recover first --recover --seeds 1..$<IF:${long},2000,100> --twice)
  hexad_sim_test(lease first --lease --seeds 1..$<IF:${long},2000,60>)
  hexad_sim_test(spread first --spread --seed 1 --quiet) # 30 nodes
  hexad_sim_test(backup first --backup --seeds 1..$<IF:${long},2000,12>)
  hexad_sim_test(mirror first --mirror --seeds 1..$<IF:${long},2000,6>)
  hexad_sim_test(replica first --replica --seeds 1..$<IF:${long},2000,12>)
  hexad_sim_test(overlay first --overlay --seeds 1..$<IF:${long},1000,60>)
  hexad_sim_test(endpoint first --endpoint --seeds 1..$<IF:${long},10000,150> --twice)
  hexad_sim_test(replica_twice second --replica --seeds 13..30 --twice)
  hexad_sim_test(backup_twice second --backup --seeds 13..36 --twice)
  hexad_sim_test(mirror_twice second --mirror --seeds 7..18 --twice)
  hexad_sim_test(spread_faults second --spread --seeds 2..$<IF:${long},200,4>)
  hexad_sim_test(lease_twice second --lease --seeds 61..80 --twice)
  hexad_sim_test(heal_twice second --heal --seeds 61..80 --twice)
  hexad_sim_test(repair second --repair --seeds 1..70)
  hexad_sim_test(growth_beside_a_wiped_spare second --repair --seed 2079 --quiet)
  hexad_sim_test(clone_of_a_folded_path second --forks --seed 2425 --quiet)
  hexad_sim_test(seeds second --seeds 1..$<IF:${long},100,25> --twice)
  hexad_sim_test(sweep second --sweep --seed 1 --points $<IF:${long},3000,600>)
  hexad_sim_test(probes probes --campaign standard)
endif()

if(HEXAD_BUGS)
  add_subdirectory(bugs)
endif()
