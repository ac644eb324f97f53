#include "cli/verbs/volume_space.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/table.h"

namespace hexad::cli {
namespace {

std::string HolderList(const std::set<std::string>& holders) {
  constexpr size_t kMaxNamed = 3;
  if (holders.empty()) return "";
  if (holders.size() <= kMaxNamed) return absl::StrCat(" (", absl::StrJoin(holders, ", "), ")");
  return absl::StrCat(" (", *holders.begin(), " and ", holders.size() - 1, " more)");
}

// Members keep their log until all peers have it.
std::set<std::string> LogHolders(const control::VolumePicture& volume) {
  std::set<std::string> nodes;
  for (const control::PgPicture& pg : volume.pgs) {
    for (const control::SegmentPicture& segment : pg.segments) {
      if (segment.health != control::CopyState::kHealthy) nodes.insert(segment.node);
    }
  }
  return nodes;
}

std::vector<Cell> UsageRow(const control::VolumePicture& volume, const control::SpaceUsage& usage,
                           const control::ClusterPicture& cluster) {
  std::set<std::string> clones;
  for (const control::VolumePicture& other : cluster.volumes) {
    if (usage.clones.contains(other.timeline)) clones.insert(other.name);
  }
  const auto swept = [&](uint64_t bytes) { return usage.swept ? Bytes(bytes) : std::string("-"); };
  const std::string freed = absl::StrCat(clones.empty() ? "" : ">= ", Bytes(usage.FreedByDrop()));
  return {volume.name,
          Bytes(usage.total_bytes),
          swept(usage.live_bytes),
          swept(usage.history_bytes),
          swept(usage.clone_bytes) + HolderList(clones),
          swept(usage.held_bytes) + HolderList(volume.held_by),
          swept(usage.log_bytes) + HolderList(LogHolders(volume)),
          swept(usage.garbage_bytes),
          usage.dropped ? std::string("-") : freed};
}

}  // namespace

void PrintSpaceUsage(const control::ClusterPicture& cluster, bool colour, std::ostream& out) {
  std::vector<Column> columns = {{"VOLUME"}};
  for (const char* title :
       {"TOTAL", "LIVE", "HISTORY", "FOR CLONES", "HELD", "LOG", "GARBAGE", "DROP FREES"}) {
    columns.push_back({title, Align::kRight});
  }
  Table table(std::move(columns));
  for (const control::VolumePicture& volume : cluster.volumes) {
    const auto usage = cluster.usage.find(volume.timeline);
    if (usage != cluster.usage.end()) table.AddRow(UsageRow(volume, usage->second, cluster));
  }
  for (const auto& [timeline, usage] : cluster.usage) {
    if (usage.dropped) table.AddRow(UsageRow({.name = "(dropped)"}, usage, cluster));
  }
  if (table.empty()) return;
  out << "Disk space per copy, split as of the last sweep:\n";
  table.Print(out, colour);
}

}  // namespace hexad::cli
