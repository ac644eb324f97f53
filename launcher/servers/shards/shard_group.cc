#include "launcher/servers/shards/shard_group.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/volume_policy.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/shards/slot_check.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

using control::ShardSpec;

ShardSpec MemberOf(const ShardSpec& group, int index) {
  if (index == 1) return group;
  return {.group = group.group,
          .group_id = group.group_id,
          .index = index,
          .count = group.count,
          .restored_at = group.restored_at};
}

bool IsInGroup(const control::ServerSpec& spec, const ShardSpec& group) {
  return spec.shard.group == group.group && spec.shard.group_id == group.group_id;
}

// Asks the nodes only if the shard's spec is gone, so that a local group can be stopped without them.
bool HasOtherVolume(const Launcher& launcher, const ShardSpec& group, int index) {
  const auto spec = FindServerSpec(launcher, group.VolumeOf(index));
  if (spec.ok() ? IsInGroup(*spec, group) : !absl::IsNotFound(spec.status())) return false;
  return control::FindVolume(launcher.cluster(), group.VolumeOf(index)).ok();
}

// This also marks its server as stopped. With `cloning_from`, its volume need not exist yet.
absl::Status SaveShard(Launcher& launcher, const ShardSpec& shard,
                       compute::VolumeId cloning_from = {}) {
  servers::SavedServer server{.volume = shard.VolumeOf(shard.index)};
  const auto is_own = [&shard](const control::ServerSpec& spec) { return IsInGroup(spec, shard); };
  ASSIGN_OR_RETURN(const compute::VolumeId id,
                   ForgetEarlierServer(launcher, server.volume, is_own));
  const auto known = FindServerSpec(launcher, server.volume);
  if (!absl::IsNotFound(known.status())) {
    ASSIGN_OR_RETURN(server.spec, known);
    if (server.spec.engine != "redis")
      return process::Refused({"volume " + server.volume + " holds data of " + server.spec.engine,
                               "", "omit --shards"});
  }
  server.spec.engine = "redis";
  server.spec.shard = shard;
  server.spec.volume_id = id == compute::VolumeId() ? compute::VolumeId(RandomId()) : id;
  server.spec.cloning_from = cloning_from;
  return SaveStoppedServer(launcher, server).status();
}

absl::Status CheckFreeForGroup(const Launcher& launcher, const std::string& volume) {
  const absl::Status found = control::FindVolume(launcher.cluster(), volume).status();
  if (absl::IsNotFound(found)) return CheckIsNoGroup(launcher, volume);
  RETURN_IF_ERROR(found);
  return process::Refused({"volume " + volume + " exists",
                           "a new group needs its own name, and those of its shards",
                           "choose another name, or drop that volume"});
}

bool IsAssembled(const Launcher& launcher, const ShardSpec& group, int index) {
  const auto known = FindServerSpec(launcher, group.VolumeOf(index));
  if (!known.ok() || known->port != 0 || known->shard.group != group.group ||
      known->shard.count != group.count)
    return false;
  const auto volume = control::FindVolume(launcher.cluster(), group.VolumeOf(index));
  return volume.ok() && volume->policy.Owns(known->volume_id);
}

BranchRequest ShardClone(const ShardSpec& parent, const ShardSpec& clone, int index,
                         servers::GuardOverrides overrides) {
  BranchRequest request{.clone = {},
                        .if_missing = true,
                        .reset = true,
                        .own = {.shard = MemberOf(clone, index)},
                        .overrides = overrides};
  request.clone.set_volume(parent.VolumeOf(index));
  request.clone.set_name(clone.VolumeOf(index));
  request.clone.mutable_target()->set_lsn(clone.clone_at.at(index - 1));
  return request;
}

}  // namespace

absl::StatusOr<bool> IsShardOf(const Launcher& launcher, const ShardSpec& group,
                               const compute::VolumeEntry& volume) {
  const auto spec = FindServerSpec(launcher, volume.name);
  if (absl::IsNotFound(spec.status())) return false;
  RETURN_IF_ERROR(spec.status());
  return IsInGroup(*spec, group) && volume.policy.Owns(spec->volume_id);
}

absl::Status CheckIsNoShard(const Launcher& launcher, const std::string& name) {
  const size_t dash = name.rfind('-');
  if (dash == std::string::npos) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto group, FindGroup(launcher, name.substr(0, dash)));
  for (int index = 1; group && index <= group->count; ++index) {
    if (group->VolumeOf(index) != name || HasOtherVolume(launcher, *group, index)) continue;
    return process::Refused({absl::StrCat("volume ", name, " is one shard of ", group->group),
                             "alone, it would disagree with the others about keys and slots",
                             "give the command the name " + group->group});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<ShardSpec>> FindWholeGroup(const Launcher& launcher,
                                                        const std::string& name) {
  RETURN_IF_ERROR(CheckIsNoShard(launcher, name));
  ASSIGN_OR_RETURN(auto group, FindGroup(launcher, name));
  for (int index = 2; group && index <= group->count; ++index) {
    if (!HasOtherVolume(launcher, *group, index)) continue;
    return process::Refused({"the group " + name + " is partly dropped",
                             group->VolumeOf(index) + " is another volume now",
                             process::Command({"volume", "drop", name})});
  }
  return group;
}

absl::Status CheckGroupComplete(const ShardSpec& group) {
  if (!group.clone_at.empty())
    return process::Refused(
        {"the clone " + group.group + " is unfinished", "", "repeat the command that began it"});
  if (group.backtrack_to.empty()) return absl::OkStatus();
  return process::Refused({"a backtrack of " + group.group + " is unfinished",
                           "only some shards may have gone back",
                           process::Command({"backtrack", group.group, "--to",
                                             absl::StrJoin(group.backtrack_to, "/")})});
}

absl::StatusOr<ShardSpec> PlanGroup(const Launcher& launcher, const std::string& name, int count) {
  ShardSpec group{.group = name, .group_id = RandomId(), .index = 1, .count = count};
  RETURN_IF_ERROR(CheckVolumeName(group.VolumeOf(count)));
  if (std::ranges::count(AllProcesses(launcher.record()), name) > 0)
    return process::Refused(
        {"a process of this cluster is called " + name, "", "choose another name"});
  const Deployment& hosts = launcher.record().deployment;
  if (launcher.record().on_hosts() &&
      std::ranges::count(hosts.servers, "redis", &HostedServer::engine) == 0) {
    return process::Refused(
        {"the hosts' bundles do not permit Redis", "",
         process::Command({"init", "--serve", "redis"}) + ", and join each host"});
  }
  RETURN_IF_ERROR(CheckFreeForGroup(launcher, name));
  return group;
}

absl::Status CheckShardNamesFree(const Launcher& launcher, const ShardSpec& group) {
  for (int index = 1; index <= group.count; ++index)
    RETURN_IF_ERROR(CheckFreeForGroup(launcher, group.VolumeOf(index)));
  return absl::OkStatus();
}

absl::Status AssembleGroup(Launcher& launcher, const ShardSpec& group,
                           absl::FunctionRef<absl::Status(int index)> make_volume) {
  for (int index = group.count; index >= 1; --index) {
    if (!IsAssembled(launcher, group, index)) RETURN_IF_ERROR(make_volume(index));
    RETURN_IF_ERROR(SaveShard(launcher, MemberOf(group, index)));
  }
  return absl::OkStatus();
}

std::optional<std::string> InterruptedRestoreOf(const Launcher& launcher, const ShardSpec& group) {
  if (!IsAssembled(launcher, group, group.count)) return std::nullopt;
  return FindServerSpec(launcher, group.VolumeOf(group.count))
      .value_or(control::ServerSpec())
      .shard.restored_at;
}

absl::Status CreateGroup(Launcher& launcher, const ShardSpec& group) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  for (int index = 1; index <= group.count; ++index) {
    const auto volume = engine->Find(group.VolumeOf(index));
    const bool was_restored =
        volume.ok() && volume->replication.role != quorum::VolumeRole::kPrimary;
    if (was_restored || !IsAssembled(launcher, group, index))
      RETURN_IF_ERROR(CheckFreeForGroup(launcher, group.VolumeOf(index)));
  }
  compute::CreateOptions pages;
  pages.page_size = servers::kServerPageSize;
  return AssembleGroup(launcher, group, [&](int index) -> absl::Status {
    RETURN_IF_ERROR(PrepareName(launcher, group.VolumeOf(index)));
    return EnsureVolume(launcher, *engine, group.VolumeOf(index), pages);
  });
}

absl::StatusOr<std::vector<servers::RunningServer>> ServeGroup(
    Launcher& launcher, const ShardSpec& group, const servers::ServerRequest& request) {
  RETURN_IF_ERROR(CheckGroupComplete(group));
  // After an interrupted drop, the last shard is gone.
  RETURN_IF_ERROR(control::FindVolume(launcher.cluster(), group.VolumeOf(group.count)).status());
  std::vector<servers::RunningServer> shards;
  for (int index = 1; index <= group.count; ++index) {
    servers::ServerRequest one = request;
    one.volume = group.VolumeOf(index);
    if (one.port) *one.port += index - 1;
    ASSIGN_OR_RETURN(shards.emplace_back(), Serve(launcher, one));
  }
  RETURN_IF_ERROR(AwaitSlots(launcher, shards));
  if (group.count == 2) {
    launcher.options().say(
        "warning: a shard serves only while it reaches a majority, so if one of two is down for "
        "30 s, the other stops too. Three shards avoid that.");
  }
  return shards;
}

absl::Status StopGroup(Launcher& launcher, const ShardSpec& group) {
  absl::Status all;
  for (int index = 1; index <= group.count; ++index) {
    if (HasOtherVolume(launcher, group, index)) continue;
    const absl::Status stopped = StopServer(launcher, "redis", group.VolumeOf(index));
    if (!absl::IsNotFound(stopped)) all.Update(stopped);
  }
  return all;
}

absl::Status RewindGroup(Launcher& launcher, ShardSpec group, const Lsns& targets,
                         absl::FunctionRef<absl::Status()> rewind) {
  for (int index = 1; index <= group.count; ++index)
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), group.VolumeOf(index)));
  for (int index = 1; index <= group.count; ++index) PauseExpiry(launcher, group.VolumeOf(index));
  group.backtrack_to = targets;
  RETURN_IF_ERROR(SaveShard(launcher, group));
  RETURN_IF_ERROR(StopGroup(launcher, group));
  RETURN_IF_ERROR(rewind());
  group.backtrack_to.clear();
  return SaveShard(launcher, group);
}

absl::StatusOr<Lsns> BacktrackGroup(Launcher& launcher, const ShardSpec& group,
                                    const Lsns& targets) {
  Lsns undo;
  const auto backtrack = [&]() -> absl::Status {
    for (int index = 1; index <= group.count; ++index) {
      v1::Target target;
      target.set_lsn(targets.at(index - 1));
      ASSIGN_OR_RETURN(const servers::BacktrackResult went,
                       BacktrackWithServer(launcher, group.VolumeOf(index), target));
      undo.push_back(went.volume.newest_left() > 0 ? went.volume.newest_left() : target.lsn());
      launcher.options().say(
          absl::StrCat("volume ", group.VolumeOf(index), " backtracked to LSN ", target.lsn()));
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(RewindGroup(launcher, group, targets, backtrack));
  return undo;
}

absl::Status CloneGroup(Launcher& launcher, const ShardSpec& parent, const ShardSpec& clone,
                        const GroupCloneOptions& options) {
  std::vector<BranchRequest> requests;
  compute::VolumeId first_parent;
  for (int index = 1; index <= clone.count; ++index) {
    BranchRequest& request =
        requests.emplace_back(ShardClone(parent, clone, index, options.overrides));
    ASSIGN_OR_RETURN(const BranchPlan plan, PlanBranch(launcher, request));
    if (index == 1) first_parent = plan.parent.id();
    if (!options.snapshot.empty())
      request.clone.set_snapshot(compute::SnapshotVolumeName(plan.parent.id(), options.snapshot));
  }
  if (options.dry_run) return absl::OkStatus();
  RETURN_IF_ERROR(SaveShard(launcher, clone, first_parent));
  RETURN_IF_ERROR(StopGroup(launcher, clone));
  for (const BranchRequest& request : requests)
    RETURN_IF_ERROR(EnsureBranch(launcher, request).status());
  return SaveShard(
      launcher,
      {.group = clone.group, .group_id = clone.group_id, .index = 1, .count = clone.count});
}

}  // namespace hexad::launcher
