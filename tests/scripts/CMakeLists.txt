# The tools of cluster-scripts/test.
if(HEXAD_SANITIZE)
  return()
endif()
add_test(NAME scripts.checks_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py)
set_tests_properties(scripts.checks_test PROPERTIES LABELS fast TIMEOUT 300 ${hexad_turn_fast})
