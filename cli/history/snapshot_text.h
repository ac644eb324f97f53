// Snapshots as commands show them, and as a WHEN names them.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "compute/core/volume_policy.h"
#include "control/connections.h"
#include "control/status/picture.h"

namespace hexad::cli {

// For a command that only reads. If `when` names a snapshot of `volume`, both become those that read it.
absl::Status ResolveSnapshot(const control::Connections& cluster, std::string& volume,
                             std::string& when);

// "before-migration (2027-01-08T11:40:00Z)"
std::string SnapshotText(const compute::SnapshotInfo& snapshot);
// For a time that has expired: "; the nearest snapshots are ...". Empty if there are none.
std::string NearestSnapshotsText(const std::vector<compute::SnapshotInfo>& snapshots,
                                 int64_t time_us);

nlohmann::ordered_json SnapshotsJson(const std::vector<compute::SnapshotInfo>& snapshots);
nlohmann::ordered_json EventsJson(const compute::VolumePolicy& policy);
nlohmann::ordered_json DroppedVolumesJson(const control::ClusterStatus& cluster);
void PrintSnapshots(const std::vector<compute::SnapshotInfo>& snapshots, bool colour,
                    std::ostream& out);
void PrintEvents(const compute::VolumePolicy& policy, std::ostream& out);
void PrintDroppedVolumes(const control::ClusterStatus& cluster, std::ostream& out);

}  // namespace hexad::cli
