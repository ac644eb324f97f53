#include "control/status/space_holders.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/status/ancestry.h"
#include "process/messages/explain.h"

namespace hexad::control {
namespace {

std::set<std::string> LaggingNodes(const VolumePicture& volume) {
  std::set<std::string> nodes;
  for (const PgPicture& pg : volume.pgs) {
    for (const SegmentPicture& segment : pg.segments) {
      if (segment.health != CopyState::kHealthy) nodes.insert(segment.node);
    }
  }
  return nodes;
}

std::string RemedyForLog(const VolumePicture& volume) {
  if (LaggingNodes(volume).empty()) return "wait: nodes delete coalesced log while space is low";
  return "bring these nodes back";
}

std::vector<SpaceHolder> HoldersOf(const VolumePicture& volume, const SpaceUsage& usage,
                                   const ClusterStatus& cluster) {
  const std::string of = " of " + volume.name;
  SpaceHolder for_clones{
      usage.clone_bytes,
      absl::StrCat("old pages", of, " for clones", HolderList(ClonesOf(usage, cluster))),
      "drop the clones that you no longer need: " + process::Command({"volume", "drop", "CLONE"}) +
          "; or snapshots: " + process::Command({"snapshot", "drop", "VOLUME", "NAME"})};
  if (usage.dropped) return {std::move(for_clones)};
  const std::string shorten =
      process::Command({"volume", "retain", volume.name, "--retention", "1s"}) +
      ", which deletes its history";
  return {{usage.live_bytes, "data" + of, "enlarge the disks; or delete data, then " + shorten},
          {usage.history_bytes, "history" + of, shorten},
          {usage.held_bytes, absl::StrCat("expired history", of, HolderList(volume.held_by)),
           "close these readers, and let running replacements end"},
          {usage.log_bytes, absl::StrCat("log", of, HolderList(LogHolders(volume, cluster))),
           RemedyForLog(volume)},
          std::move(for_clones)};
}

}  // namespace

std::string HolderList(const std::set<std::string>& holders) {
  constexpr size_t kMaxNamed = 3;
  if (holders.empty()) return "";
  if (holders.size() <= kMaxNamed) return absl::StrCat(" (", absl::StrJoin(holders, ", "), ")");
  return absl::StrCat(" (", *holders.begin(), " and ", holders.size() - 1, " more)");
}

std::set<std::string> LogHolders(const VolumePicture& volume, const ClusterStatus& cluster) {
  std::set<std::string> holders = LaggingNodes(volume);
  for (const JobStatus& job : cluster.jobs.all) {
    if (job.spec.ok() && job.spec->replication() == nullptr && job.id.volume == volume.name)
      holders.insert(NameOf(job.id.kind));
  }
  return holders;
}

std::set<std::string> ClonesOf(const SpaceUsage& usage, const ClusterStatus& cluster) {
  std::set<std::string> clones;
  for (const VolumePicture& other : cluster.volumes) {
    if (usage.clones.contains(other.timeline)) clones.insert(other.name);
  }
  for (const auto& [timeline, snapshot] : cluster.snapshots) {
    if (!usage.clones.contains(timeline)) continue;
    const bool is_named = snapshot.kind == compute::SnapshotKind::kNamed;
    clones.insert(is_named ? absl::StrCat(snapshot.volume, "@", snapshot.name)
                           : absl::StrCat(NameOf(snapshot.kind), " snapshots"));
  }
  return clones;
}

std::optional<SpaceHolder> LargestSpaceHolder(const ClusterStatus& cluster) {
  std::optional<SpaceHolder> largest;
  for (const auto& [timeline, usage] : cluster.usage) {
    const auto volume = std::ranges::find(cluster.volumes, timeline, &VolumePicture::timeline);
    const bool is_named = volume != cluster.volumes.end();
    if (!is_named && !usage.dropped) continue;
    VolumePicture dropped{.name = is_named ? "" : FormerOwnerOf(timeline, cluster)};
    if (dropped.name.empty()) dropped.name = "a dropped volume";
    for (SpaceHolder& holder : HoldersOf(is_named ? *volume : dropped, usage, cluster)) {
      if (holder.bytes > (largest.has_value() ? largest->bytes : 0)) largest = std::move(holder);
    }
  }
  return largest;
}

}  // namespace hexad::control
