// A database server reacts to a backtrack at its next start, by comparing the volume's lineage with the one
// in its files (servers/engines/scripts/steps.sh). A mirror has the files, but a lineage of its own.
#pragma once

#include "absl/status/statusor.h"
#include "compute/engine.h"

namespace hexad::cli {

// Whether the volume holds the data of a server that has not started since the last backtrack.
// REQUIRES: the volume is open for writing.
absl::StatusOr<bool> HasUnseenBacktrack(compute::Volume& volume);

}  // namespace hexad::cli
