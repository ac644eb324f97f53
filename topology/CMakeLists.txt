# The cluster file, read by storage nodes, compute and the command line alike.
hexad_library(hexad_topology DIRECTORIES . LINK hexad_quorum tomlplusplus::tomlplusplus)
