// Has the active host try new options. Only the register reaches that host, so the command saves them in
// a generation that restarts nothing, reads the host's report, and withdraws them if they are refused.
//
// A field for proposed options would not need that undo, but every older release would drop it.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/server_register.h"

namespace hexad::servers {

// Returns whether the options of `after` need no restart, or an error if they are invalid. If it writes
// the register, `current` becomes that spec, and `after` gets its generation.
absl::StatusOr<bool> TryOptionsOnHosts(const control::Cluster& cluster, const std::string& volume,
                                       control::ServerSpec& current, control::ServerSpec& after);

}  // namespace hexad::servers
