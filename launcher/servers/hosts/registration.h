// Writes a command's request to a server's register in a cluster on hosts.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "launcher/servers/servers.h"

namespace hexad::launcher {

// The default spec, which is stopped, if the volume has no server.
absl::StatusOr<control::ServerSpec> ReadSpecOrNone(const control::Cluster& cluster,
                                                   const std::string& volume);
// Also if the register is damaged.
absl::StatusOr<control::ServerSpec> ReadSpecToReplace(const control::Cluster& cluster,
                                                      const std::string& volume);

struct SpecChange {
  control::ServerSpec before;
  control::ServerSpec after;
  bool has_new_settings = false;
  size_t managers = 0;  // that will start a candidate for it
};

// Creates the volume if it does not exist.
absl::StatusOr<SpecChange> RegisterServer(Launcher& launcher, const ServerRequest& request);

}  // namespace hexad::launcher
