#include "cli/snapshots/take_snapshot.h"

#include <iostream>
#include <utility>

#include "absl/strings/match.h"
#include "cli/past.h"
#include "cli/servers/groups.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "launcher/plan_cluster.h"
#include "process/status_macros.h"
#include "servers/hosts/mount_flush.h"

namespace hexad::cli {
namespace {

using compute::CloneSpec;
using compute::SnapshotInfo;

absl::StatusOr<CloneSpec> StateOfVolume(const launcher::Launcher& launcher,
                                        const std::string& volume, const std::string& when,
                                        int64_t& time_ms) {
  if (when.empty() || absl::EqualsIgnoreCase(when, "now")) {
    ASSIGN_OR_RETURN(const auto flushed, servers::FlushMount(launcher.cluster(), volume));
    if (!flushed.skipped.empty())
      std::cerr << "warning: the snapshot may lack unsynced writes: " << flushed.skipped << "\n";
    return CloneSpec{volume, "", {}, flushed.vdl.value_or(Lsn())};
  }
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), volume));
  ASSIGN_OR_RETURN(const v1::Target target, ParseTargetAt(view, when, time_ms * 1'000));
  RETURN_IF_ERROR(CheckTarget(view, target, when, PastOf::kBranches));
  ASSIGN_OR_RETURN(const v1::LocateAnswer found, LocateTarget(view, target, when));
  time_ms = (target.has_lsn() ? found.before().time_us() : target.time_us()) / 1'000;
  return CloneSpec{volume, "", Lsn(found.before().lsn()), Lsn()};
}

// One for each volume. `time_ms` is now, and becomes the time of these states.
absl::StatusOr<std::vector<CloneSpec>> StatesOf(const launcher::Launcher& launcher,
                                                const VolumeSet& source, const std::string& when,
                                                int64_t& time_ms) {
  std::vector<CloneSpec> states;
  ASSIGN_OR_RETURN(const auto earlier,
                   control::FindSnapshot(launcher.cluster(), source.volumes.front().name, when));
  if (earlier) {
    time_ms = earlier->time_ms;
    for (const compute::VolumeEntry& volume : source.volumes)
      states.push_back({compute::SnapshotVolumeName(volume.id(), when), "", {}, Lsn()});
    return states;
  }
  if (!source.group) {
    ASSIGN_OR_RETURN(states.emplace_back(), StateOfVolume(launcher, source.name, when, time_ms));
    return states;
  }
  RETURN_IF_ERROR(launcher::CheckGroupComplete(*source.group));
  ASSIGN_OR_RETURN(
      const launcher::Lsns lsns,
      LocateInGroup(launcher, *source.group, {when.empty() ? "now" : when, NowMicros()}));
  for (size_t i = 0; i < lsns.size(); ++i)
    states.push_back({source.volumes[i].name, "", Lsn(lsns[i]), Lsn()});
  if (when.empty() || IsLsnList(when)) return states;
  RETURN_IF_ERROR(StateOfVolume(launcher, states.front().parent, when, time_ms).status());
  return states;
}

}  // namespace

absl::StatusOr<VolumeSet> VolumeSet::Find(const launcher::Launcher& launcher,
                                          const std::string& name) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(name));
  VolumeSet set{name, {}, {}};
  ASSIGN_OR_RETURN(set.group, launcher::FindWholeGroup(launcher, name));
  for (int index = 1; index <= (set.group ? set.group->count : 1); ++index) {
    ASSIGN_OR_RETURN(
        set.volumes.emplace_back(),
        control::FindVolume(launcher.cluster(), set.group ? set.group->VolumeOf(index) : name));
  }
  return set;
}

absl::StatusOr<SnapshotInfo> TakeSnapshots(launcher::Launcher& launcher, const VolumeSet& source,
                                           const std::string& when, const VolumeSet& owner,
                                           SnapshotInfo snapshot) {
  snapshot.time_ms = NowMicros() / 1'000;
  ASSIGN_OR_RETURN(const auto states, StatesOf(launcher, source, when, snapshot.time_ms));
  absl::StatusOr<SnapshotInfo> taken;
  for (size_t i = states.size(); i-- > 0;) {
    snapshot.volume_id = owner.volumes[i].id();
    snapshot.volume = owner.volumes[i].name;
    // An attempt that was killed may have left one of another time.
    if (i > 0) RETURN_IF_ERROR(control::DropSnapshot(launcher.cluster(), snapshot));
    taken = control::TakeSnapshot(launcher.cluster(), states[i], {.snapshot = snapshot});
    RETURN_IF_ERROR(taken.status());
  }
  return taken;
}

absl::Status DropSnapshots(const launcher::Launcher& launcher, const VolumeSet& owner,
                           const std::string& name) {
  for (const compute::VolumeEntry& volume : owner.volumes) {
    RETURN_IF_ERROR(
        control::DropSnapshot(launcher.cluster(), {.name = name, .volume_id = volume.id()}));
  }
  return absl::OkStatus();
}

}  // namespace hexad::cli
