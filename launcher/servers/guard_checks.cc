#include "launcher/servers/guard_checks.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "launcher/mounts.h"
#include "process/messages/explain.h"

namespace hexad::launcher {
namespace {

// A hold's name begins with its holder's program, job or id (OpenOptions::reader_name).
bool IsHexadsOwnReader(const std::string& name, const ClusterDir* dir) {
  constexpr std::array<std::string_view, 7> kOwn = {
      "backup", "bench", "hexad", "hexad-compute", "hexad-mount", "mirror", "replica"};
  const std::string holder = name.substr(0, name.find(' '));
  return std::ranges::count(kOwn, holder) > 0 ||
         (dir != nullptr && dir->record().FindReplica(holder) != nullptr);
}

}  // namespace

VolumeReaders VolumeReaders::Find(const control::Cluster& cluster, const ClusterDir* dir) {
  constexpr process::Millis kTimeout{5'000};
  VolumeReaders readers;
  std::vector<bool> asked;
  for (const topology::TopologyNode& node : cluster.spec().topology.nodes)
    asked.push_back(cluster.StateOf(node.id.value()) == ProcessState::kUp);
  for (const auto& node : cluster.client().DescribeNodes(asked, /*with_segments=*/true, kTimeout)) {
    if (!node.ok()) {
      ++readers.unreachable_nodes_;
      continue;
    }
    for (const v1::SegmentDescription& copy : node->segments()) {
      if (copy.first_page() != 0) continue;  // a reader holds every PG
      FirstPg& pg = readers.timelines_[TimelineId(copy.timeline())];
      ++pg.responses;
      for (const std::string& name : copy.readers()) {
        if (!IsHexadsOwnReader(name, dir)) pg.holders.insert(name);
      }
    }
  }
  for (const Mount& mount : dir == nullptr ? std::vector<Mount>() : MountsOf(*dir)) {
    if (const size_t at = mount.name.find('@'); at != std::string::npos)
      readers.mounts_[mount.name.substr(0, at)] = mount.name;
  }
  return readers;
}

absl::Status VolumeReaders::CheckNone(const compute::VolumeEntry& volume) const {
  if (const auto mount = mounts_.find(volume.name); mount != mounts_.end()) {
    return process::Refused({absl::StrCat("its snapshot ", mount->second, " is mounted"), "",
                             process::Command({"umount", mount->second})});
  }
  const auto found = timelines_.find(volume.timeline);
  const FirstPg pg = found == timelines_.end() ? FirstPg() : found->second;
  if (!pg.holders.empty()) {
    return process::Refused({"it is read by " + absl::StrJoin(pg.holders, ", "), "",
                             "stop the reader (one that was killed counts for 30 s)"});
  }
  // A write quorum has each hold, so only as many unreachable members can hide one.
  const size_t write = volume.first_pg.write;
  if (unreachable_nodes_ < write || pg.responses + write > volume.first_pg.copies())
    return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {"too few nodes respond to rule out a reader", "", process::Command({"status"})});
}

servers::GuardState GuardStateOf(const absl::Status& check) {
  if (check.ok()) return servers::GuardState::kClear;
  return process::ExitCodeOf(check) == process::ExitCode::kRefused ? servers::GuardState::kObjects
                                                                   : servers::GuardState::kUnknown;
}

const char* OverrideFlagOf(servers::Guard guard) {
  constexpr std::array kFlags = {"--ignore-protection", "--ignore-readers", "--ignore-backup",
                                 "--ignore-mirror"};
  return kFlags.at(static_cast<size_t>(guard));
}

absl::Status RefuseIfGuarded(const std::string& what, const GuardChecks& checks,
                             servers::GuardOverrides overrides) {
  const servers::DeletionFacts facts{GuardStateOf(checks.protection), GuardStateOf(checks.readers),
                                     GuardStateOf(checks.backup), GuardStateOf(checks.mirror)};
  const std::array by_guard = {&checks.protection, &checks.readers, &checks.backup, &checks.mirror};
  std::vector<std::string> reasons;
  std::vector<std::string> steps;
  std::string flags;
  for (const servers::Guard guard : servers::BlockingGuards(facts, overrides)) {
    const absl::Status& check = *by_guard.at(static_cast<size_t>(guard));
    if (absl::IsCancelled(check)) return check;
    const process::Problem story = process::ProblemOf(check);
    std::string reason = absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why);
    absl::StrAppend(&flags, " ", OverrideFlagOf(guard));
    if (std::ranges::count(reasons, reason) > 0) continue;
    reasons.push_back(std::move(reason));
    if (!story.next.empty()) steps.push_back(story.next);
  }
  if (flags.empty()) return absl::OkStatus();
  steps.push_back(absl::StrCat(steps.empty() ? "" : "or, ", "to override, add", flags));
  return process::Refused({what, absl::StrJoin(reasons, "; "), absl::StrJoin(steps, "; ")});
}

}  // namespace hexad::launcher
