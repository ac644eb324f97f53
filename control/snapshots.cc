#include "control/snapshots.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/repair/catalog.h"
#include "control/volume_policy.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {

using compute::SnapshotInfo;

bool IsSnapshotName(const std::string& text) {
  return quorum::CheckVolumeName(text).ok() && absl::ascii_isalpha(text.front()) && text != "now";
}

absl::StatusOr<std::vector<SnapshotInfo>> SnapshotsOf(const Connections& cluster,
                                                      compute::VolumeId owner) {
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const auto all, engine->ListSnapshots());
  std::vector<SnapshotInfo> own;
  for (const compute::VolumeEntry& entry : all) {
    const SnapshotInfo& snapshot = *entry.policy.snapshot;
    if (snapshot.volume_id == owner && snapshot.kind != compute::SnapshotKind::kDropped)
      own.push_back(snapshot);
  }
  std::ranges::stable_sort(own, {}, &SnapshotInfo::time_ms);
  return own;
}

absl::StatusOr<std::optional<SnapshotInfo>> FindSnapshot(const Connections& cluster,
                                                         const std::string& volume,
                                                         const std::string& name) {
  if (!IsSnapshotName(name)) return std::nullopt;
  ASSIGN_OR_RETURN(const compute::VolumeEntry owner, FindVolume(cluster, volume));
  const auto found = FindVolume(cluster, compute::SnapshotVolumeName(owner.id(), name));
  if (absl::IsNotFound(found.status())) return std::nullopt;
  RETURN_IF_ERROR(found.status());
  return found->policy.snapshot;
}

absl::StatusOr<SnapshotInfo> TakeSnapshot(const Connections& cluster, compute::CloneSpec from,
                                          const compute::VolumePolicy& policy) {
  from.name = VolumeNameOf(*policy.snapshot);
  from.policy = policy;
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const compute::ClonedVolume made, engine->Clone(from));
  return *made.entry.policy.snapshot;
}

absl::Status DropSnapshot(const Connections& cluster, const SnapshotInfo& snapshot) {
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  const absl::Status dropped = engine->Drop(VolumeNameOf(snapshot), /*force=*/true);
  return absl::IsNotFound(dropped) ? absl::OkStatus() : dropped;
}

std::vector<SnapshotInfo> LastStates(std::vector<SnapshotInfo> all,
                                     std::set<compute::VolumeId> existing) {
  for (const SnapshotInfo& snapshot : all) {
    if (snapshot.kind == compute::SnapshotKind::kDropped) existing.insert(snapshot.volume_id);
  }
  std::ranges::stable_sort(all, std::greater(), &SnapshotInfo::time_ms);
  std::vector<SnapshotInfo> last;
  for (const SnapshotInfo& snapshot : all) {
    const bool is_named = snapshot.kind == compute::SnapshotKind::kNamed;
    if (snapshot.kind == compute::SnapshotKind::kDropped ||
        (is_named && existing.insert(snapshot.volume_id).second))
      last.push_back(snapshot);
  }
  return last;
}

std::string IdText(compute::VolumeId id) {
  return absl::StrCat(absl::Hex(id.value(), absl::kZeroPad16));
}

// A writer begins its epoch and then looks for the record. So it is seen here, or it counts as a later use.
absl::StatusOr<compute::VolumePolicy> BeginMove(const Connections& cluster,
                                                const compute::VolumeEntry& volume, EpochId epoch) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  compute::RegisterClient registers(nodes);
  RETURN_IF_ERROR(
      compute::RecordDrop(registers, volume.timeline, volume.name, Duration::Seconds(5)));
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const compute::VolumeEntry announced, engine->Find(volume.name));
  ASSIGN_OR_RETURN(const auto reader,
                   engine->Open(volume.name, compute::OpenOptions::ForInspection()));
  const compute::VolumeStatus now = reader->Status();
  if (now.manifest.timeline != volume.timeline || !now.history ||
      now.history->path.epoch() != epoch) {
    return process::Failed(absl::StatusCode::kAborted,
                           {"another writer has opened volume " + volume.name,
                            "the undo would lack its commits", "stop it, and repeat this command"});
  }
  return compute::VolumePolicy{
      .uses = announced.policy.uses, .id = volume.id(), .moved_from = volume.timeline};
}

absl::StatusOr<Children> Children::List(compute::Cluster& cluster) {
  Children children;
  ASSIGN_OR_RETURN(children.volumes, cluster.List());
  ASSIGN_OR_RETURN(children.snapshots, cluster.ListSnapshots());
  return children;
}

bool Children::AnyOf(const compute::VolumeEntry& branch) const {
  const auto is_clone = [&](const compute::VolumeEntry& volume) {
    return volume.policy.IsCloneOf(branch.name, branch.policy);
  };
  const auto is_named = [&](const compute::VolumeEntry& entry) {
    const compute::SnapshotInfo& snapshot = *entry.policy.snapshot;
    return snapshot.volume_id == branch.id() && snapshot.kind == compute::SnapshotKind::kNamed;
  };
  return std::ranges::any_of(volumes, is_clone) || std::ranges::any_of(snapshots, is_named);
}

compute::VolumeEvent EventNow(const std::string& what) {
  std::array<char, 4096> buffer{};
  passwd account{};
  passwd* found = nullptr;
  getpwuid_r(geteuid(), &account, buffer.data(), buffer.size(), &found);
  std::string who = found != nullptr ? found->pw_name : absl::StrCat("uid ", geteuid());
  std::array<char, 256> host{};
  if (gethostname(host.data(), host.size() - 1) == 0) absl::StrAppend(&who, "@", host.data());
  return {compute::WallClockNow().value() / 1'000, std::move(who), what};
}

}  // namespace hexad::control
