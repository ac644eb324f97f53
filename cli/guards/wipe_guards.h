// Asks the guards of all volumes before the nodes' disks are deleted. Readers are no guard here, because
// stopping the nodes ends them in any case.
//
// A cluster without a quorum has its registers read from the disks. A marker file was rejected, because
// earlier releases wrote none, and so was starting the nodes, whose ports may be taken.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "servers/core/deletion_guards.h"

namespace hexad::cli {

struct GuardedVolumes {
  std::vector<std::string> protected_names;
  std::vector<std::string> backed_up;  // by this directory, or their jobs are damaged
  std::vector<std::string> mirrored;   // likewise, in either direction
};

// UNAVAILABLE without a quorum.
absl::StatusOr<GuardedVolumes> AskNodesForGuards(const launcher::Launcher& launcher);
// From the disks of the nodes that are down, which need no quorum. It fails if so many cannot be
// read that they could hide a change.
absl::StatusOr<GuardedVolumes> ReadGuardsFromDisks(const launcher::Launcher& launcher);
// The first, or else the second.
absl::StatusOr<GuardedVolumes> FindGuardedVolumes(const launcher::Launcher& launcher);

// The refusal begins with `what`. A backup or mirror can be checked only while the nodes run. A dry
// run does not wait for one.
absl::Status AskWipeGuards(const launcher::Launcher& launcher, const std::string& what,
                           const absl::StatusOr<GuardedVolumes>& guarded,
                           servers::GuardOverrides overrides, bool dry_run = false);

}  // namespace hexad::cli
