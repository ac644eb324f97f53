#include "servers/checks/volume_readers.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "process/messages/explain.h"

namespace hexad::servers {
namespace {

// A hold's name begins with its holder's program, job or id (OpenOptions::reader_name).
bool IsHexadsOwnReader(const std::string& name, const LocalReaders& local) {
  constexpr std::array<std::string_view, 7> kOwn = {
      "backup", "bench", "hexad", "hexad-compute", "hexad-mount", "mirror", "replica"};
  const std::string holder = name.substr(0, name.find(' '));
  return std::ranges::count(kOwn, holder) > 0 || local.sql_replicas.contains(holder);
}

}  // namespace

VolumeReaders VolumeReaders::Find(const control::Cluster& cluster, const LocalReaders& local) {
  constexpr process::Millis kTimeout{5'000};
  VolumeReaders readers;
  std::vector<bool> asked;
  for (const topology::TopologyNode& node : cluster.spec().topology.nodes)
    asked.push_back(cluster.StateOf(node.id.value()) == control::ProcessState::kUp);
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
        if (!IsHexadsOwnReader(name, local)) pg.holders.insert(name);
      }
    }
  }
  for (const std::string& mount : local.mounts) {
    if (const size_t at = mount.find('@'); at != std::string::npos)
      readers.snapshot_mounts_[mount.substr(0, at)] = mount;
  }
  return readers;
}

absl::Status VolumeReaders::CheckNone(const compute::VolumeEntry& volume) const {
  if (const auto mount = snapshot_mounts_.find(volume.name); mount != snapshot_mounts_.end()) {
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

GuardState GuardStateOf(const absl::Status& check) {
  if (check.ok()) return GuardState::kClear;
  return process::ExitCodeOf(check) == process::ExitCode::kRefused ? GuardState::kObjects
                                                                   : GuardState::kUnknown;
}

}  // namespace hexad::servers
