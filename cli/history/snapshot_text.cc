#include "cli/history/snapshot_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/table.h"
#include "cli/target.h"
#include "control/snapshots.h"
#include "control/status/space_holders.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using compute::SnapshotInfo;

std::string SecondText(int64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
}

std::string AgeOf(int64_t unix_ms) {
  return Roughly(std::max<int64_t>(NowMicros() / 1'000 - unix_ms, 0));
}

std::string TimeLeftUntil(int64_t unix_ms) {
  return Roughly(std::max<int64_t>(unix_ms - NowMicros() / 1'000, 0));
}

// One of each drop: a group's shards share theirs.
std::vector<SnapshotInfo> Drops(const control::ClusterStatus& cluster) {
  std::vector<SnapshotInfo> drops;
  std::set<std::pair<std::string, int64_t>> seen;
  for (SnapshotInfo last : cluster.dropped) {
    if (!last.group.empty()) last.volume = last.group;
    if (seen.emplace(last.volume, last.time_ms).second) drops.push_back(std::move(last));
  }
  return drops;
}

std::set<std::string> NamedSnapshotsOf(compute::VolumeId owner,
                                       const control::ClusterStatus& cluster) {
  std::set<std::string> names;
  for (const auto& [timeline, snapshot] : cluster.snapshots) {
    if (snapshot.volume_id == owner && snapshot.kind == compute::SnapshotKind::kNamed)
      names.insert(snapshot.name);
  }
  return names;
}

}  // namespace

absl::Status ResolveSnapshot(const control::Connections& cluster, std::string& volume,
                             std::string& when) {
  ASSIGN_OR_RETURN(const auto snapshot, control::FindSnapshot(cluster, volume, when));
  if (!snapshot) return absl::OkStatus();
  volume = control::VolumeNameOf(*snapshot);
  when = absl::StrCat(snapshot->lsn.value());
  return absl::OkStatus();
}

std::string SnapshotText(const SnapshotInfo& snapshot) {
  return absl::StrCat(snapshot.name, " (", SecondText(snapshot.time_ms), ")");
}

std::string NearestSnapshotsText(const std::vector<SnapshotInfo>& snapshots, int64_t time_us) {
  if (snapshots.empty()) return "";
  const auto after =
      std::ranges::upper_bound(snapshots, time_us / 1'000, {}, &SnapshotInfo::time_ms);
  std::string text;
  if (after != snapshots.begin())
    absl::StrAppend(&text, "; the last snapshot before it is ", SnapshotText(*std::prev(after)));
  if (after != snapshots.end())
    absl::StrAppend(&text, "; the first snapshot after it is ", SnapshotText(*after));
  return text;
}

nlohmann::ordered_json SnapshotsJson(const std::vector<SnapshotInfo>& snapshots) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const SnapshotInfo& snapshot : snapshots) {
    all.push_back({{"name", snapshot.name},
                   {"kind", NameOf(snapshot.kind)},
                   {"time", TimeText(snapshot.time_ms * 1'000)},
                   {"lsn", snapshot.lsn.value()},
                   {"before_burst", snapshot.burst != compute::Burst::kNone},
                   {"expires", nullptr}});
    if (snapshot.expires_ms != 0) all.back()["expires"] = TimeText(snapshot.expires_ms * 1'000);
  }
  return all;
}

nlohmann::ordered_json EventsJson(const compute::VolumePolicy& policy) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const compute::VolumeEvent& event : policy.events) {
    all.push_back({{"time", TimeText(event.time_ms * 1'000)},
                   {"who", absl::CHexEscape(event.who)},
                   {"what", absl::CHexEscape(event.what)}});
  }
  return all;
}

nlohmann::ordered_json DroppedVolumesJson(const control::ClusterStatus& cluster) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const SnapshotInfo& last : Drops(cluster)) {
    const std::set<std::string> named = NamedSnapshotsOf(last.volume_id, cluster);
    all.push_back({{"name", last.volume},
                   {"id", control::IdText(last.volume_id)},
                   {"time", TimeText(last.time_ms * 1'000)},
                   {"named_snapshots", named},
                   {"expires", nullptr}});
    if (named.empty()) all.back()["expires"] = TimeText(last.expires_ms * 1'000);
  }
  return all;
}

void PrintSnapshots(const std::vector<SnapshotInfo>& snapshots, bool colour, std::ostream& out) {
  Table table({{"SNAPSHOT"}, {"STATE AT"}, {"AGE", Align::kRight}, {"KIND"}, {"EXPIRES"}});
  for (const SnapshotInfo& snapshot : snapshots) {
    const char* burst = snapshot.burst == compute::Burst::kNone ? "" : ", before a burst";
    table.AddRow({snapshot.name, SecondText(snapshot.time_ms), AgeOf(snapshot.time_ms),
                  absl::StrCat(NameOf(snapshot.kind), burst),
                  snapshot.expires_ms == 0 ? "-" : "in " + TimeLeftUntil(snapshot.expires_ms)});
  }
  table.Print(out, colour);
}

void PrintEvents(const compute::VolumePolicy& policy, std::ostream& out) {
  if (!policy.events.empty()) out << "\nChanges:\n";
  for (const compute::VolumeEvent& event : policy.events) {
    out << "  " << SecondText(event.time_ms) << "  " << absl::CHexEscape(event.who) << "  "
        << absl::CHexEscape(event.what) << "\n";
  }
}

void PrintDroppedVolumes(const control::ClusterStatus& cluster, std::ostream& out) {
  const std::vector<SnapshotInfo> drops = Drops(cluster);
  for (const SnapshotInfo& last : drops) {
    std::vector<std::string> undrop = {"volume", "undrop", last.volume};
    const bool is_ambiguous =
        std::ranges::count(drops, last.volume, &SnapshotInfo::volume) > 1 ||
        std::ranges::count(cluster.volumes, last.volume, &control::VolumePicture::name) > 0;
    if (is_ambiguous) undrop.insert(undrop.end(), {"--id", control::IdText(last.volume_id)});
    const std::set<std::string> named = NamedSnapshotsOf(last.volume_id, cluster);
    out << (last.kind == compute::SnapshotKind::kDropped
                ? "Dropped " + AgeOf(last.time_ms) + " ago, and kept for "
                : "Gone, except for ")
        << (named.empty() ? "another " + TimeLeftUntil(last.expires_ms)
                          : "its named snapshots" + control::HolderList(named))
        << ":  " << process::Command(undrop) << "\n";
  }
}

}  // namespace hexad::cli
