// Moves a database server to a chosen host, through its register alone.
//
// The other standbys yield first, and then the active host, so that only the chosen mount waits when
// the lease is returned. If the command dies, the hosts stop yielding after kHoldTimeout.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "servers/commands/commands.h"

namespace hexad::servers {

// Refuses unless a server runs, and `host` has it or is a fit standby.
absl::Status CheckSwitchover(const control::ServerSpec& spec,
                             const std::vector<ServerReport>& candidates, const std::string& host);

// Returns once `host` serves. The settings stay as they are. UNAVAILABLE if another host has taken over.
absl::StatusOr<ObservedServer> SwitchOver(const CommandContext& context, SavedServer server,
                                          const std::string& host);

}  // namespace hexad::servers
