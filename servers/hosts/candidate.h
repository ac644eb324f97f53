// `hexad serve --topology`: one host's candidate for a volume's database server. It follows the
// register, and keeps a mount that stands by until the volume has no live writer. Candidates never
// talk to each other: epochs and the lease decide who serves (docs/guides/databases.md).
#pragma once

#include "absl/status/status.h"
#include "control/cluster.h"
#include "servers/hosts/candidate_options.h"

namespace hexad::servers {

// Runs until it is interrupted, and then stops its server.
absl::Status RunCandidate(CandidateOptions options, const control::Progress& progress);

}  // namespace hexad::servers
