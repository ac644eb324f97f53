#include "cli/status/volume_space.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/table.h"
#include "control/status/ancestry.h"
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

void AddUsage(const control::SpaceUsage& more, control::SpaceUsage& sum) {
  using Usage = control::SpaceUsage;
  for (const auto bytes :
       {&Usage::live_bytes, &Usage::history_bytes, &Usage::clone_bytes, &Usage::held_bytes,
        &Usage::log_bytes, &Usage::garbage_bytes, &Usage::total_bytes})
    sum.*bytes += more.*bytes;
  sum.swept &= more.swept;
  sum.clones.insert(more.clones.begin(), more.clones.end());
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
  std::map<std::string, control::SpaceUsage> former;
  for (const auto& [timeline, usage] : cluster.usage) {
    if (!usage.dropped) continue;
    const std::string owner = control::FormerOwnerOf(timeline, cluster);
    const auto [sum, is_new] = former.emplace(owner.empty() ? "(dropped)" : owner, usage);
    if (!is_new) AddUsage(usage, sum->second);
  }
  for (const auto& [owner, usage] : former) table.AddRow(UsageRow({.name = owner}, usage, cluster));
  if (table.empty()) return;
  out << "Disk space per copy, split as of the last sweep:\n";
  table.Print(out, colour);
}

}  // namespace hexad::cli
