hexad_tests(LABELS fast LINK hexad_backtrack)
hexad_test_needs(paper_fork_example_test LINK hexad_storage_node_core)
hexad_test_needs(paper_fork_example_test DEFINE HEXAD_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
