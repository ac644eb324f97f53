// Mounts that have failed, and whose directories return EIO (files/mount/placeholder.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "launcher/machine/process.h"

namespace hexad::launcher {

struct FailedMount {
  std::string volume;
  std::string folder;
  bool read_only = false;
  std::string reason;
  ProcessIdentity placeholder;
};

// Nothing if the process is not a placeholder.
std::optional<FailedMount> FailedMountOf(const ProcessIdentity& identity);
std::vector<FailedMount> FailedMountsIn(const std::string& cluster_folder);

// Unmounts it, and waits for its placeholder to exit.
absl::Status ClearFailedMount(const FailedMount& mount);

}  // namespace hexad::launcher
