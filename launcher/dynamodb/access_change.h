// The options of `hexad dynamodb` that say who may call the API. Each is saved, for all volumes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"

namespace hexad::launcher {

// What is absent stays as it is. The word "none" removes an address or empties a list.
struct AccessChange {
  std::string listen = {};
  std::optional<bool> has_keys = {};
  std::vector<std::string> allowed_hosts = {};
  std::vector<std::string> allowed_origins = {};
  std::optional<bool> has_encrypted_disks = {};
};

// Checks all of the options, and changes nothing.
absl::StatusOr<TablesListener> PlanListener(const ClusterRecord& record,
                                            const AccessChange& change);
// Those that a register stores. They are in force when it returns.
absl::Status SaveClusterSettings(const Launcher& launcher, const AccessChange& change);

}  // namespace hexad::launcher
