// `hexad serve` without a volume: starts a candidate for each clone or restore that the registers name
// and the host's bundle permits (docs/guides/host-servers.md).
//
// A paused clone has no candidate. The manager holds its listening sockets, and starts one when a
// client connects, another host wakes it, or its spec changes. Candidates exit by themselves, and the
// manager stores nothing, so it can be killed at any time.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "control/cluster.h"
#include "servers/hosts/candidate_options.h"

namespace hexad::servers {

// Until it is interrupted. `unit` is as for CandidateStarter.
absl::Status RunCloneManager(CandidateOptions options, const std::string& unit,
                             const control::Progress& progress);

}  // namespace hexad::servers
