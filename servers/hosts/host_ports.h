// Chooses the ports of a server on hosts, where every host uses the same ones. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "control/server_register.h"
#include "servers/settings/clone_policy.h"
#include "servers/settings/retired_ports.h"

namespace hexad::servers {

struct ClonePorts {
  PortRange range = {};
  uint64_t random = 0;        // where to start, so that concurrent commands seldom collide
  RetiredPorts retired = {};  // also for other servers
};

// Assigns those that `spec` needs and lacks. Refuses a public port of another server that runs. `all`
// is by volume. REQUIRES: its engine is known.
absl::Status AssignHostPorts(const std::string& volume, control::ServerSpec& spec,
                             const std::map<std::string, control::ServerSpec>& all,
                             const ClonePorts& clones);

// Whether a server of another volume that is not stopped has one of its ports.
bool SharesPort(const std::string& volume, const control::ServerSpec& spec,
                const std::map<std::string, control::ServerSpec>& all);

}  // namespace hexad::servers
