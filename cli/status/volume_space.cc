#include "cli/status/volume_space.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/table.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

std::string HolderList(const std::set<std::string>& holders) {
  constexpr size_t kMaxNamed = 3;
  if (holders.empty()) return "";
  if (holders.size() <= kMaxNamed) return absl::StrCat(" (", absl::StrJoin(holders, ", "), ")");
  return absl::StrCat(" (", *holders.begin(), " and ", holders.size() - 1, " more)");
}

std::set<std::string> LaggingNodes(const control::VolumePicture& volume) {
  std::set<std::string> nodes;
  for (const control::PgPicture& pg : volume.pgs) {
    for (const control::SegmentPicture& segment : pg.segments) {
      if (segment.health != control::CopyState::kHealthy) nodes.insert(segment.node);
    }
  }
  return nodes;
}

// Members keep log for peers that lack it, and for followers.
std::set<std::string> LogHolders(const control::VolumePicture& volume,
                                 const control::ClusterStatus& cluster) {
  std::set<std::string> holders = LaggingNodes(volume);
  for (const control::JobStatus& job : cluster.jobs.all) {
    if (job.spec.ok() && job.spec->replication() == nullptr && job.id.volume == volume.name)
      holders.insert(control::NameOf(job.id.kind));
  }
  return holders;
}

std::set<std::string> ClonesOf(const control::SpaceUsage& usage,
                               const control::ClusterStatus& cluster) {
  std::set<std::string> clones;
  for (const control::VolumePicture& other : cluster.volumes) {
    if (usage.clones.contains(other.timeline)) clones.insert(other.name);
  }
  return clones;
}

std::string RemedyForLog(const control::VolumePicture& volume) {
  if (LaggingNodes(volume).empty()) return "wait: nodes delete coalesced log while space is low";
  return absl::StrCat("bring these nodes back. If ", process::Command({"upgrade"}),
                      " shows a level below 3, all log is kept for them until ",
                      process::Command({"upgrade", "--finish"}));
}

std::vector<SpaceHolder> HoldersOf(const control::VolumePicture& volume,
                                   const control::SpaceUsage& usage,
                                   const control::ClusterStatus& cluster) {
  const std::string of = " of " + volume.name;
  SpaceHolder for_clones{
      usage.clone_bytes,
      absl::StrCat("old pages", of, " for clones", HolderList(ClonesOf(usage, cluster))),
      "drop the clones that you no longer need: " + process::Command({"volume", "drop", "CLONE"})};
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

std::optional<SpaceHolder> LargestSpaceHolder(const control::ClusterStatus& cluster) {
  const control::VolumePicture dropped{.name = "a dropped volume"};
  std::optional<SpaceHolder> largest;
  for (const auto& [timeline, usage] : cluster.usage) {
    const auto volume =
        std::ranges::find(cluster.volumes, timeline, &control::VolumePicture::timeline);
    const bool is_named = volume != cluster.volumes.end();
    if (!is_named && !usage.dropped) continue;
    for (SpaceHolder& holder : HoldersOf(is_named ? *volume : dropped, usage, cluster)) {
      if (holder.bytes > (largest.has_value() ? largest->bytes : 0)) largest = std::move(holder);
    }
  }
  return largest;
}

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
