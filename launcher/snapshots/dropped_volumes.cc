#include "launcher/snapshots/dropped_volumes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "files/mount/lineage.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/stopped_servers.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "proto/release.h"

namespace hexad::launcher {
namespace {

using compute::SnapshotInfo;
using compute::VolumeEntry;
using compute::VolumePolicy;
using control::ServerSpec;

// A repairer purges snapshots, but cannot reach the secrets of the servers that are saved with them.
absl::Status ForgetPurgedServers(Launcher& launcher) {
  ProcessNames volumes = ServerNames(launcher.dir());
  if (launcher.record().on_hosts()) {
    ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
    ASSIGN_OR_RETURN(const auto specs, control::ListServerSpecs(nodes, Duration::Seconds(5)));
    for (const auto& [volume, spec] : specs) volumes.push_back(volume);
  }
  for (const std::string& volume : volumes) {
    if (compute::IsSnapshotVolumeName(volume))
      RETURN_IF_ERROR(ForgetEarlierServer(launcher, volume, AwaitsNothing).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<compute::VolumeStatus> InspectVolume(compute::Cluster& engine,
                                                    const std::string& name) {
  ASSIGN_OR_RETURN(const auto volume, engine.Open(name, compute::OpenOptions::ForInspection()));
  return volume->Status();
}

// The settings come first, so that the volume never exists without a password that they require.
absl::Status RestoreServer(Launcher& launcher, const VolumeEntry& dropped, const ServerSpec& saved,
                           const std::string& name) {
  const SnapshotInfo& last = *dropped.policy.snapshot;
  servers::SavedServer server{name, saved};
  server.spec.volume_id = server.spec.cloning_from = last.volume_id;
  if (saved.origin.empty() && saved.port != 0 && name != last.volume)
    server.spec.origin = last.volume;
  return CopyServer(launcher, dropped.name, std::move(server));
}

absl::Status RestoreVolume(Launcher& launcher, const VolumeEntry& dropped,
                           const std::string& name) {
  compute::CloneSpec spec{dropped.name, name, {}, Lsn()};
  spec.policy = dropped.policy;
  spec.policy->id = dropped.policy.snapshot->volume_id;
  spec.policy->snapshot.reset();
  spec.policy->AddEvent(control::EventNow("undrop"));
  spec.policy->NoteUse(spec.policy->events.back().time_ms);
  // To its server, that is a backtrack.
  if (dropped.policy.snapshot->kind == compute::SnapshotKind::kNamed) ++spec.policy->rewinds;
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  return engine->Clone(spec).status();
}

servers::ServerRequest RequestOf(const ServerSpec& saved, const std::string& volume) {
  servers::ServerRequest request{.engine = saved.engine, .volume = volume, .cache = saved.cache};
  request.endpoint = servers::ChangeFromDefaults(saved.endpoint, {});
  return request;
}

// Empty if it has some.
absl::StatusOr<std::string> WhyNoCommits(compute::Cluster& engine, const std::string& name) {
  const auto status = InspectVolume(engine, name);
  const bool is_incomplete = status.status().GetPayload(quorum::kVolumeRolePayload).has_value();
  if (is_incomplete || (status.ok() && !status->manifest.replication.is_primary()))
    return "it is no primary";
  RETURN_IF_ERROR(status.status());
  return status->vdl.IsNone() && status->unconfirmed_to.IsNone() ? "it is empty" : "";
}

// What the shards of a dropped group share, or else the volume's id.
absl::StatusOr<uint64_t> GroupOrVolumeId(const SnapshotInfo& last) {
  if (last.group.empty()) return last.volume_id.value();
  ASSIGN_OR_RETURN(const ServerSpec server, control::DecodeServerSpec(last.volume, last.server));
  return server.shard.group_id;
}

}  // namespace

absl::StatusOr<DropOutcome> ForeseeDrop(const Launcher& launcher, const VolumeEntry& volume) {
  if (volume.policy.snapshot) return DropOutcome{.why_not_kept = "it is a snapshot"};
  ASSIGN_OR_RETURN(const auto own, control::SnapshotsOf(launcher.cluster(), volume.id()));
  servers::DropFacts facts{
      .is_branch = volume.policy.is_branch(),
      .has_moved = volume.policy.moved_to != TimelineId(),
      .has_named_snapshot =
          std::ranges::count(own, compute::SnapshotKind::kNamed, &SnapshotInfo::kind) > 0};
  if (facts.is_disposable()) return DropOutcome{FateOf(facts), "it is a clone"};
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  const compute::ClusterCondition condition = engine->Condition();
  if (condition.level == 0) return absl::UnavailableError("no node responds");
  if (condition.level < proto::kSnapshotLevel)
    return DropOutcome{.why_not_kept = "the cluster's upgrade is not finished"};
  ASSIGN_OR_RETURN(const std::string why, WhyNoCommits(*engine, volume.name));
  facts.has_commits = why.empty();
  facts.is_disk_scarce = condition.is_disk_scarce;
  return DropOutcome{FateOf(facts), why};
}

absl::StatusOr<SnapshotInfo> KeepForUndrop(Launcher& launcher, const VolumeEntry& volume, Lsn vdl,
                                           int64_t time_ms) {
  const auto server = FindServerSpec(launcher, volume.name);
  if (!absl::IsNotFound(server.status())) RETURN_IF_ERROR(server.status());
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const compute::VolumeStatus status, InspectVolume(*engine, volume.name));
  VolumePolicy policy = volume.policy;
  policy.id = {};
  policy.moved_from = {};
  policy.is_copy = compute::files::IsCopy(status, volume.policy);
  policy.AddEvent(control::EventNow("drop"));
  constexpr auto kKind = compute::SnapshotKind::kDropped;
  policy.snapshot = {kKind,   GeneratedSnapshotName(kKind, time_ms), volume.id(), volume.name,
                     time_ms, time_ms + kDroppedLifetimeMs};
  if (server.ok()) {
    ServerSpec without_options = *server;
    without_options.options.clear();
    policy.snapshot->server = control::EncodeServerSpec(without_options);
    policy.snapshot->group = server->shard.group;
  }
  ASSIGN_OR_RETURN(SnapshotInfo kept,
                   control::TakeSnapshot(launcher.cluster(), {volume.name, "", {}, vdl}, policy));
  if (server.ok() && (!server->options.empty() || server->has_init_sql)) {
    RETURN_IF_ERROR(CopyServer(launcher, volume.name,
                               {control::VolumeNameOf(kept), {.engine = server->engine}}));
  }
  // Those of drops that were killed or refused.
  ASSIGN_OR_RETURN(const auto earlier, FindDropped(launcher, volume.name));
  for (const VolumeEntry& entry : earlier) {
    const SnapshotInfo& other = *entry.policy.snapshot;
    if (other.kind == kKind && other.volume_id == kept.volume_id && other.name != kept.name)
      RETURN_IF_ERROR(control::DropSnapshot(launcher.cluster(), other));
  }
  RETURN_IF_ERROR(ForgetPurgedServers(launcher));
  return kept;
}

absl::StatusOr<std::vector<VolumeEntry>> FindDropped(const Launcher& launcher,
                                                     const std::string& name,
                                                     const std::string& id) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto entries, engine->ListSnapshots());
  ASSIGN_OR_RETURN(const auto volumes, engine->List());
  std::vector<SnapshotInfo> all;
  all.reserve(entries.size());
  for (const VolumeEntry& entry : entries) all.push_back(*entry.policy.snapshot);
  std::set<compute::VolumeId> existing;
  for (const VolumeEntry& volume : volumes) existing.insert(volume.id());
  std::vector<SnapshotInfo> states = control::LastStates(all, existing);
  std::erase_if(states, [&](const auto& one) { return one.volume != name && one.group != name; });
  const auto chosen = std::ranges::find_if(
      states, [&id](const auto& one) { return control::IdText(one.volume_id) == id; });
  std::vector<VolumeEntry> found;
  if (!id.empty() && chosen == states.end()) return found;
  for (const SnapshotInfo& last : states) {
    if (id.empty() || GroupOrVolumeId(last) == GroupOrVolumeId(*chosen))
      found.push_back(entries.at(std::ranges::find(all, last) - all.begin()));
  }
  return found;
}

// The last state goes last, so that a repeated command still finds the volume.
absl::Status Purge(Launcher& launcher, compute::VolumeId id, NamedSnapshots named) {
  ASSIGN_OR_RETURN(const auto own, control::SnapshotsOf(launcher.cluster(), id));
  for (const SnapshotInfo& snapshot : own) {
    if (snapshot.kind != compute::SnapshotKind::kNamed || named == NamedSnapshots::kGo)
      RETURN_IF_ERROR(control::DropSnapshot(launcher.cluster(), snapshot));
  }
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto rest, engine->ListSnapshots());
  for (const VolumeEntry& entry : rest) {
    if (entry.policy.snapshot->volume_id == id) RETURN_IF_ERROR(FinishUndrop(launcher, entry));
  }
  return ForgetPurgedServers(launcher);
}

absl::Status RenameOwner(const Launcher& launcher, compute::VolumeId owner,
                         const std::string& name) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto snapshots, engine->ListSnapshots());
  for (const VolumeEntry& entry : snapshots) {
    const SnapshotInfo& snapshot = *entry.policy.snapshot;
    if (snapshot.volume_id != owner || snapshot.volume == name ||
        snapshot.kind == compute::SnapshotKind::kDropped)
      continue;
    const absl::Status renamed = control::ChangeVolumePolicy(
        launcher.cluster(), entry,
        [&name](VolumePolicy& policy) { policy.snapshot->volume = name; });
    if (!absl::IsNotFound(renamed)) RETURN_IF_ERROR(renamed);
  }
  ASSIGN_OR_RETURN(const auto volumes, engine->List());
  for (const VolumeEntry& clone : volumes) {
    if (clone.policy.parent_id != owner) continue;
    RETURN_IF_ERROR(RelistTableBackup(launcher, clone.name, name));
    if (clone.policy.parent == name) continue;
    const absl::Status renamed = control::ChangeVolumePolicy(
        launcher.cluster(), clone, [&name](VolumePolicy& policy) { policy.parent = name; });
    if (!absl::IsNotFound(renamed)) RETURN_IF_ERROR(renamed);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<servers::ServerRequest>> Undrop(Launcher& launcher,
                                                             const VolumeEntry& dropped,
                                                             const std::string& name) {
  const SnapshotInfo& last = *dropped.policy.snapshot;
  std::optional<ServerSpec> saved;
  if (!last.server.empty()) {
    ASSIGN_OR_RETURN(saved, control::DecodeServerSpec(dropped.name, last.server));
    if (saved->shard.exists()) saved->shard.group = name;
  }
  const std::string volume = last.group.empty() ? name : saved->shard.VolumeOf(saved->shard.index);
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto volumes, engine->List());
  const auto other = std::ranges::find_if(volumes, [&](const VolumeEntry& entry) {
    return (entry.name == volume) != (entry.id() == last.volume_id);
  });
  if (other != volumes.end()) {
    const bool is_taken = other->name == volume;
    return process::Refused(
        {is_taken ? "another volume is called " + volume + " now" : "it exists, as " + other->name,
         "", is_taken ? "add --as NAME" : process::Command({"volume", "list"})});
  }
  if (std::ranges::count(volumes, volume, &VolumeEntry::name) == 0) {
    if (last.group.empty()) RETURN_IF_ERROR(CheckIsNoGroup(launcher, volume));
    RETURN_IF_ERROR(PrepareName(launcher, volume, AwaitsNothing).status());
    if (saved) RETURN_IF_ERROR(RestoreServer(launcher, dropped, *saved, volume));
    RETURN_IF_ERROR(RestoreVolume(launcher, dropped, volume));
  }
  RETURN_IF_ERROR(RenameOwner(launcher, last.volume_id, volume));
  if (!saved) return std::nullopt;
  servers::ServerRequest request = RequestOf(*saved, name);
  if (name == last.volume && saved->port != 0 && saved->clone_id == 0 &&
      !launcher.record().on_hosts())
    request.port = saved->port;
  return request;
}

absl::Status FinishUndrop(Launcher& launcher, const VolumeEntry& dropped) {
  if (dropped.policy.snapshot->kind != compute::SnapshotKind::kDropped) return absl::OkStatus();
  RETURN_IF_ERROR(control::DropSnapshot(launcher.cluster(), *dropped.policy.snapshot));
  return ForgetPurgedServers(launcher);
}

}  // namespace hexad::launcher
