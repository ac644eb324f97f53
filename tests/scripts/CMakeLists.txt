# The tools of cluster-scripts/test.
if(HEXAD_SANITIZE)
  return()
endif()
hexad_python_test(scripts.cached_clang_test cached_clang_test.py)
hexad_python_test(scripts.checks_test checks_test.py)
hexad_python_test(scripts.harness_test harness_test.py)
hexad_python_test(scripts.seeds_test seeds_test.py)
hexad_python_test(scripts.steps_test steps_test.py)
hexad_python_test(scripts.version_test version_test.py)
set_tests_properties(scripts.cached_clang_test scripts.checks_test scripts.harness_test scripts.seeds_test
                     scripts.steps_test scripts.version_test PROPERTIES LABELS fast TIMEOUT 300 ${hexad_turn_fast})
