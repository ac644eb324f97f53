#include "control/status/ancestry.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/snapshots.h"

namespace hexad::control {
namespace {

using compute::SnapshotInfo;
using compute::VolumeId;

VolumeId IdOfVolume(const VolumePicture& volume) {
  return volume.policy.id != VolumeId() ? volume.policy.id : VolumeId(volume.timeline);
}

bool HasMoved(const VolumePicture& volume) {
  return volume.policy.moved_to == TimelineId(volume.timeline);
}

void AssignSnapshots(ClusterStatus& picture) {
  std::vector<SnapshotInfo> all;
  all.reserve(picture.snapshots.size());
  for (const auto& [timeline, snapshot] : picture.snapshots) all.push_back(snapshot);
  std::ranges::stable_sort(all, {}, &SnapshotInfo::time_ms);
  std::map<VolumeId, VolumePicture*> owners;
  for (VolumePicture& volume : picture.volumes) owners[IdOfVolume(volume)] = &volume;
  std::vector<SnapshotInfo> ownerless;
  for (SnapshotInfo& snapshot : all) {
    const auto owner = owners.find(snapshot.volume_id);
    if (owner == owners.end()) {
      ownerless.push_back(std::move(snapshot));
    } else if (snapshot.kind != compute::SnapshotKind::kDropped) {  // its drop was interrupted
      owner->second->snapshots.push_back(std::move(snapshot));
    }
  }
  picture.dropped = LastStates(std::move(ownerless), {});
  std::ranges::reverse(picture.dropped);
}

std::string ParentText(const VolumePicture& volume, const ClusterStatus& picture) {
  if (HasMoved(volume)) return volume.policy.parent;
  const auto snapshot = picture.snapshots.find(volume.parent_timeline);
  if (snapshot != picture.snapshots.end())
    return volume.policy.parent + "@" + snapshot->second.name;
  for (const VolumePicture& parent : picture.volumes) {
    if (IsCloneOf(volume, parent)) return parent.name;
  }
  return absl::StrCat("a dropped volume (timeline ", absl::Hex(volume.parent_timeline), ")");
}

}  // namespace

void AddAncestry(ClusterStatus& picture) {
  AssignSnapshots(picture);
  for (VolumePicture& volume : picture.volumes) {
    if (HasMoved(volume) && !volume.policy.is_branch()) volume.parent_timeline = 0;
    if (volume.parent_timeline != 0) volume.parent = ParentText(volume, picture);
  }
}

bool IsCloneOf(const VolumePicture& clone, const VolumePicture& parent) {
  return clone.parent_timeline == parent.timeline || clone.policy.parent_id == IdOfVolume(parent);
}

std::string FormerOwnerOf(uint64_t timeline, const ClusterStatus& cluster) {
  for (const auto& [own, snapshot] : cluster.snapshots) {
    if (snapshot.timeline.value() != timeline) continue;
    const bool exists = std::ranges::count(cluster.volumes, snapshot.volume_id, IdOfVolume) > 0;
    return snapshot.volume + (exists ? " (earlier)" : " (dropped)");
  }
  const std::set<uint64_t>& heirs = cluster.usage.at(timeline).clones;
  for (const VolumePicture& volume : cluster.volumes) {
    const bool is_heir =
        HasMoved(volume) && !volume.policy.is_branch() && heirs.contains(volume.timeline);
    if (is_heir || volume.policy.moved_from.value() == timeline) return volume.name + " (earlier)";
  }
  return "";
}

}  // namespace hexad::control
