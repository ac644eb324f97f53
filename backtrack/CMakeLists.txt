# Ring 0: how epochs follow one another.
hexad_library(hexad_backtrack DIRECTORIES . LINK hexad_quorum)
