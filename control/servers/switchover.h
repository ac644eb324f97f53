// Moves a database server to a chosen host, through its register alone.
//
// The other standbys yield first, and then the active host, so that only the chosen mount waits when
// the lease is returned. If the command dies, the hosts stop yielding after kHoldTimeout.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/server_register.h"
#include "control/servers/candidates.h"

namespace hexad::control {

// Refuses unless a server runs, and `host` has it or is a fit standby.
absl::Status CheckSwitchover(const ServerSpec& spec,
                             const std::vector<servers::ServerReport>& candidates,
                             const std::string& host);

// Returns the registered spec once `host` has the volume, or has failed to get it.
absl::StatusOr<ServerSpec> SwitchOver(const Cluster& cluster, const std::string& volume,
                                      ServerSpec spec, const std::string& host);

}  // namespace hexad::control
