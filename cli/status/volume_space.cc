#include "cli/status/volume_space.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/table.h"
#include "control/status/space_holders.h"

namespace hexad::cli {
namespace {

using control::HolderList;

std::vector<Cell> UsageRow(const control::VolumePicture& volume, const control::SpaceUsage& usage,
                           const control::ClusterStatus& cluster) {
  const std::set<std::string> clones = ClonesOf(usage, cluster);
  const auto swept = [&](uint64_t bytes) { return usage.swept ? Bytes(bytes) : std::string("-"); };
  const std::string freed = absl::StrCat(clones.empty() ? "" : ">= ", Bytes(usage.FreedByDrop()));
  return {volume.name,
          Bytes(usage.total_bytes),
          swept(usage.live_bytes),
          swept(usage.history_bytes),
          swept(usage.clone_bytes) + HolderList(clones),
          swept(usage.held_bytes) + HolderList(volume.held_by),
          swept(usage.log_bytes) + HolderList(LogHolders(volume, cluster)),
          swept(usage.garbage_bytes),
          usage.dropped ? std::string("-") : freed};
}

}  // namespace

void PrintSpaceUsage(const control::ClusterStatus& cluster, bool colour, std::ostream& out) {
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
