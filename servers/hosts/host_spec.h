// Decides what a command writes to a server's register in a cluster on hosts. No I/O.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "servers/commands/server_request.h"
#include "servers/hosts/host_ports.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

// Keeps the generation of `old`, which is the default spec if the volume has no server. `all` is by
// volume. Refuses a port of another server, and options that hold credentials.
absl::StatusOr<control::ServerSpec> PlanServerOnHosts(
    const control::ServerSpec& old, const ServerRequest& request,
    const std::map<std::string, control::ServerSpec>& all, const ClonePorts& clones = {});

// Returns a warning for each option that it removes, except for references to secrets.
std::vector<std::string> RemoveCredentials(const Engine& engine, std::vector<std::string>& words);

}  // namespace hexad::servers
