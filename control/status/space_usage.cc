#include "control/status/space_usage.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

struct RankedCopy {
  // Whether it was swept; whether its node takes log, and so has seen the deletions; its size.
  std::tuple<bool, bool, uint64_t> rank;
  const v1::SegmentDescription* copy = nullptr;
};

// The store's estimate may miss the newest log.
uint64_t BytesOfCopy(const v1::SegmentDescription& copy) {
  return std::max<uint64_t>(copy.own_bytes(), copy.hot_log_bytes());
}

void AddCopyUsage(const v1::SegmentDescription& copy, SpaceUsage& sum) {
  sum.live_bytes += copy.usage().live_bytes();
  sum.history_bytes += copy.usage().history_bytes();
  sum.clone_bytes += copy.usage().clone_bytes();
  sum.held_bytes += copy.usage().held_bytes();
  sum.log_bytes += copy.usage().log_bytes();
  sum.garbage_bytes += copy.usage().garbage_bytes();
  sum.total_bytes += BytesOfCopy(copy);
  sum.swept &= copy.has_usage();
  sum.dropped |= copy.dropped();
}

}  // namespace

uint64_t BytesHeldForSnapshots(const ClusterStatus& cluster, compute::VolumeId volume) {
  std::set<uint64_t> timelines;
  for (const auto& [own, snapshot] : cluster.snapshots) {
    if (snapshot.volume_id == volume) timelines.insert(snapshot.timeline.value());
  }
  uint64_t bytes = 0;
  for (const auto& [timeline, usage] : cluster.usage) {
    if (timelines.contains(timeline)) bytes += usage.clone_bytes;
  }
  return bytes;
}

void AddSpaceUsage(const AdminClient::Descriptions& descriptions, ClusterStatus& picture) {
  std::map<std::pair<uint64_t, uint64_t>, RankedCopy> largest;
  std::map<uint64_t, std::set<std::string>> holders;
  for (size_t i = 0; i < descriptions.size(); ++i) {
    if (!descriptions[i].ok() || picture.nodes[i].state != NodeState::kUp) continue;
    for (const v1::SegmentDescription& copy : descriptions[i]->segments()) {
      const RankedCopy ranked{{copy.has_usage(), !picture.nodes[i].disk_full, BytesOfCopy(copy)},
                              &copy};
      RankedCopy& chosen = largest.try_emplace({copy.timeline(), copy.pg()}, ranked).first->second;
      if (chosen.rank < ranked.rank) chosen = ranked;
      holders[copy.timeline()].insert(copy.readers().begin(), copy.readers().end());
      for (const uint64_t ancestor : copy.held_ancestors()) {
        if (!copy.name().empty())
          holders[ancestor].insert(absl::StrCat("unreleased clone ", copy.name()));
      }
    }
  }
  for (VolumePicture& volume : picture.volumes) volume.held_by = holders[volume.timeline];
  for (const auto& [key, chosen] : largest) picture.usage[key.first].swept = true;
  for (const auto& [key, chosen] : largest) {
    const v1::SegmentDescription* const copy = chosen.copy;
    AddCopyUsage(*copy, picture.usage[copy->timeline()]);
    if (copy->dropped()) continue;
    for (const uint64_t ancestor : copy->ancestors())
      picture.usage[ancestor].clones.insert(copy->timeline());
  }
}

}  // namespace hexad::control
