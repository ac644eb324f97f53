// Snapshots of a volume, or of all shards of a group under one name.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/servers/server_spec.h"
#include "launcher/launcher.h"

namespace hexad::cli {

// What a name on the command line stands for.
struct VolumeSet {
  static absl::StatusOr<VolumeSet> Find(const launcher::Launcher& launcher,
                                        const std::string& name);

  std::string name;
  std::optional<control::ShardSpec> group;
  // One, or the shards. The snapshots of the first are those of all, so it gets each last and loses it first.
  std::vector<compute::VolumeEntry> volumes;
};

// Gives `owner` a snapshot like `snapshot`, with the state that `source` had at `when`, or has now if that
// is empty. REQUIRES: both have as many volumes; the first of `owner` has no snapshot of that name.
absl::StatusOr<compute::SnapshotInfo> TakeSnapshots(launcher::Launcher& launcher,
                                                    const VolumeSet& source,
                                                    const std::string& when, const VolumeSet& owner,
                                                    compute::SnapshotInfo snapshot);
absl::Status DropSnapshots(const launcher::Launcher& launcher, const VolumeSet& owner,
                           const std::string& name);

}  // namespace hexad::cli
