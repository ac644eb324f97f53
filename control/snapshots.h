// Finds, takes and drops snapshots (compute/core/snapshot_info.h), and records who changed a volume.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/connections.h"

namespace hexad::control {

// It begins with a letter, so that it is no LSN or time.
bool IsSnapshotName(const std::string& text);

// Oldest first, without those of kind kDropped.
absl::StatusOr<std::vector<compute::SnapshotInfo>> SnapshotsOf(const Connections& cluster,
                                                               compute::VolumeId owner);
// Nothing if the volume has no snapshot of that name, or if `name` cannot be one.
absl::StatusOr<std::optional<compute::SnapshotInfo>> FindSnapshot(const Connections& cluster,
                                                                  const std::string& volume,
                                                                  const std::string& name);
inline std::string VolumeNameOf(const compute::SnapshotInfo& snapshot) {
  return compute::SnapshotVolumeName(snapshot.volume_id, snapshot.name);
}

// `from` says which state; its name is set here. Returns `policy.snapshot` with its commit.
absl::StatusOr<compute::SnapshotInfo> TakeSnapshot(const Connections& cluster,
                                                   compute::CloneSpec from,
                                                   const compute::VolumePolicy& policy);
// OK if it is gone already.
absl::Status DropSnapshot(const Connections& cluster, const compute::SnapshotInfo& snapshot);

// What an undrop can bring back, newest first: each snapshot of kind kDropped, and the newest named snapshot
// of each volume that has none of that kind and is not `existing`, as after `hexad recover` gave it up.
std::vector<compute::SnapshotInfo> LastStates(std::vector<compute::SnapshotInfo> all,
                                              std::set<compute::VolumeId> existing);
// What --id takes.
std::string IdText(compute::VolumeId id);

// Announces a move of the volume's name, and returns the policy for its CloneSpec. ABORTED if `epoch` is not
// the newest. A writer that opens the volume after this check makes the move fail instead.
absl::StatusOr<compute::VolumePolicy> BeginMove(const Connections& cluster,
                                                const compute::VolumeEntry& volume, EpochId epoch);

// The clones and named snapshots of all volumes. A branch that has one does not expire.
struct Children {
  static absl::StatusOr<Children> List(compute::Cluster& cluster);
  bool AnyOf(const compute::VolumeEntry& branch) const;

  std::vector<compute::VolumeEntry> volumes;
  std::vector<compute::VolumeEntry> snapshots;
};

// An event of this user, now.
compute::VolumeEvent EventNow(const std::string& what);

}  // namespace hexad::control
