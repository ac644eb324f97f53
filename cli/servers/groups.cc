#include "cli/servers/groups.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/history/record_event.h"
#include "cli/past.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/server_effects.h"
#include "cli/servers/server_output.h"
#include "cli/target.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "launcher/plan_cluster.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using control::ShardSpec;

absl::Status RefuseEndpointOfShards() {
  return process::WrongUsage(
      {"shards cannot pause, expire or have replicas",
       "nothing would wake a paused shard, and each restarts on its own volume",
       "omit that option"});
}

absl::Status StartGroup(const Session& session, launcher::Launcher& launcher,
                        const std::string& name) {
  return RunGroupServer(session, launcher, {.engine = "redis", .volume = name}, 0);
}

bool IsGroupStopped(const launcher::Launcher& launcher, const ShardSpec& group) {
  return FindServerSpec(launcher, group.VolumeOf(1)).value_or(control::ServerSpec()).stopped;
}

// An unfinished clone is checked shard by shard.
absl::Status CheckExistingGroup(const launcher::Launcher& launcher, const ShardSpec& parent,
                                const ShardSpec& clone, const BranchFlags& flags) {
  if (!clone.clone_at.empty() && clone.count == parent.count) return absl::OkStatus();
  if (!flags.if_missing && !flags.reset) return launcher::CheckIsNoGroup(launcher, clone.group);
  ASSIGN_OR_RETURN(const auto first, control::FindVolume(launcher.cluster(), clone.VolumeOf(1)));
  ASSIGN_OR_RETURN(const auto origin, control::FindVolume(launcher.cluster(), parent.VolumeOf(1)));
  if (clone.count == parent.count && first.policy.parent == origin.name)
    return launcher::CheckIsCloneOf(launcher, first, origin, flags.reset);
  return process::Refused(
      {clone.group + " is not a clone of " + parent.group, "", "choose another name"});
}

}  // namespace

absl::Status ForEachShard(const Session& session, const ShardSpec& group,
                          const VolumeCommand& command) {
  std::vector<nlohmann::ordered_json> shards(group.count);
  for (int index = group.count; index >= 1; --index) {
    RETURN_IF_ERROR(command(group.VolumeOf(index)));
    shards[index - 1] = session.Take();
  }
  if (session.json) session.Print({{"group", group.group}, {"shards", shards}});
  return absl::OkStatus();
}

absl::Status ForVolumeOrGroup(const Session& session, const std::string& name,
                              const VolumeCommand& command) {
  const auto launcher = session.OpenCluster();
  // The command reports these itself, or needs no cluster.
  if (!launcher.ok() || !launcher::CheckVolumeName(name).ok()) return command(name);
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(*launcher, name));
  if (!group) return command(name);
  absl::Status all;
  RETURN_IF_ERROR(ForEachShard(session, *group, [&](const std::string& shard) {
    all.Update(command(shard));
    return absl::OkStatus();
  }));
  return all;
}

absl::Status RunGroupServer(const Session& session, launcher::Launcher& launcher,
                            const servers::ServerRequest& request, int count) {
  if (request.endpoint.replicas > 0 || request.endpoint.pause_after_ms > 0)
    return RefuseEndpointOfShards();
  if (request.port > UINT16_MAX - control::kMaxShards)
    return process::WrongUsage({"--port is too high", "the other shards get the next ports", ""});
  ASSIGN_OR_RETURN(auto group, launcher::FindGroup(launcher, request.volume));
  if (!group) {
    if (count == 0) return launcher::UnknownVolume(request.volume);
    ASSIGN_OR_RETURN(group, launcher::PlanGroup(launcher, request.volume, count));
    RETURN_IF_ERROR(launcher::CreateGroup(launcher, *group));
  } else if (count != 0 && count != group->count) {
    return process::Refused({absl::StrCat(group->group, " has ", group->count, " shards"),
                             "their number cannot change", "omit --shards"});
  }
  ASSIGN_OR_RETURN(const auto shards, launcher::ServeGroup(launcher, *group, request));
  const std::string connect = shards.front().connect + " -c";
  std::vector<nlohmann::ordered_json> objects;
  for (const servers::RunningServer& shard : shards) {
    objects.push_back(RunningServerJson(shard));
    if (!shard.summary.empty())
      session.Say(absl::StrCat(shard.volume, " at ", shard.address, ": ", shard.summary));
  }
  session.Say("Connect:  " + connect);
  if (!session.json) return absl::OkStatus();
  PrintRunningServer(session, shards.front());
  session.Add("volume", group->group);
  session.Add("connect", connect);
  session.Add("shards", objects);
  return absl::OkStatus();
}

bool IsLsnList(const std::string& text) {
  return text.find('/') != std::string::npos &&
         text.find_first_not_of("0123456789/") == std::string::npos;
}

absl::StatusOr<launcher::Lsns> LocateInGroup(const launcher::Launcher& launcher,
                                             const ShardSpec& group, const GroupTarget& target) {
  const std::vector<std::string> lsns = absl::StrSplit(target.text, '/');
  std::optional<v1::Target> at;  // one time for all, by one measurement of the clocks
  launcher::Lsns found;
  for (int index = 1; index <= group.count; ++index) {
    const bool is_list = IsLsnList(target.text) && std::ssize(lsns) == group.count;
    const std::string& text = lsns.at(is_list ? index - 1 : 0);
    ASSIGN_OR_RETURN(const auto snapshot,
                     control::FindSnapshot(launcher.cluster(), group.VolumeOf(index), text));
    if (snapshot) {
      found.push_back(snapshot->lsn.value());
      continue;
    }
    ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), group.VolumeOf(index)));
    if (is_list || !at) {
      ASSIGN_OR_RETURN(at, ParseTargetAt(view, text, target.typed_us));
    }
    if (at->has_lsn() != is_list) {
      return process::WrongUsage(
          {absl::StrCat(group.group, " has ", group.count, " shards, each with its own LSNs"), "",
           "give a time, or one LSN for each, separated by slashes"});
    }
    if (const absl::Status possible = CheckTarget(view, *at, text, PastOf::kBranches);
        !possible.ok()) {
      return process::Failed(
          possible.code(),
          {absl::StrCat("shard ", group.VolumeOf(index), " has no state at ", text),
           std::string(possible.message()), process::Command({"history", group.VolumeOf(index)})});
    }
    found.push_back(at->lsn());
    if (is_list) continue;
    ASSIGN_OR_RETURN(const v1::LocateAnswer commits, LocateTarget(view, *at, text));
    found.back() = commits.before().lsn();
  }
  return found;
}

absl::Status RunGroupBacktrack(const Session& session, launcher::Launcher& launcher,
                               const ShardSpec& group, const GroupTarget& target) {
  if (!group.clone_at.empty()) return launcher::CheckGroupComplete(group);
  const bool resumes = !group.backtrack_to.empty();
  launcher::Lsns lsns = group.backtrack_to;
  if (resumes && !IsLsnList(target.text)) {
    session.Say("finishing the interrupted backtrack, to its own target instead of " + target.text);
  } else {
    ASSIGN_OR_RETURN(lsns, LocateInGroup(launcher, group, target));
  }
  if (session.json)
    session.Print({{"volume", group.group},
                   {"lsns", lsns},
                   {"resumed", resumes},
                   {"dry_run", target.dry_run}});
  if (target.dry_run) {
    session.Say(
        absl::StrCat("would backtrack ", group.group, " to the LSNs ", absl::StrJoin(lsns, "/")));
    ASSIGN_OR_RETURN(const auto first, ServerOrNone(launcher, group.VolumeOf(1)));
    PrintEffects(session, EffectsOfBacktrack(first));
    return absl::OkStatus();
  }
  const AccessWatch watch(launcher, group.VolumeOf(1));
  const bool restarts = resumes || !IsGroupStopped(launcher, group);
  ASSIGN_OR_RETURN(const launcher::Lsns undo, launcher::BacktrackGroup(launcher, group, lsns));
  RecordEvent(launcher, group.VolumeOf(1), "backtrack to the LSNs " + absl::StrJoin(lsns, "/"));
  if (!resumes) {  // otherwise some are those of the first attempt's result
    session.Say("Undo:  " +
                process::Command({"backtrack", group.group, "--to", absl::StrJoin(undo, "/")}));
    if (session.json) session.Add("undo", absl::StrJoin(undo, "/"));
  }
  if (restarts) RETURN_IF_ERROR(StartGroup(session, launcher, group.group));
  watch.ReportBacktrack(session);
  if (!restarts) session.Say("Next:  " + process::Command({"redis", group.group}));
  return absl::OkStatus();
}

absl::Status RunGroupClone(const Session& session, const v1::CloneVolumeRequest& names,
                           const BranchFlags& flags, const GroupTarget& target) {
  if (flags.endpoint.any() || !flags.expire.empty()) return RefuseEndpointOfShards();
  if (!flags.init_sql.empty())
    return process::WrongUsage({"Redis runs no SQL", "", "omit --init-sql"});
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto parent, launcher::FindGroup(launcher, names.volume()));
  ASSIGN_OR_RETURN(const auto existing, launcher::FindGroup(launcher, names.name()));
  if (!parent || (!existing && flags.reset && !flags.if_missing))
    return launcher::UnknownVolume(parent ? names.name() : names.volume());
  RETURN_IF_ERROR(launcher::CheckGroupComplete(*parent));
  if (existing) RETURN_IF_ERROR(CheckExistingGroup(launcher, *parent, *existing, flags));
  ASSIGN_OR_RETURN(
      ShardSpec clone,
      existing ? *existing : launcher::PlanGroup(launcher, names.name(), parent->count));
  if (!existing) RETURN_IF_ERROR(launcher::CheckShardNamesFree(launcher, clone));
  const bool serves = flags.serve || (flags.reset && !IsGroupStopped(launcher, clone));
  ASSIGN_OR_RETURN(const auto first, ServerOrNone(launcher, clone.VolumeOf(1)));
  const AccessWatch watch(launcher, clone.VolumeOf(1));
  if (!existing || flags.reset) {
    ASSIGN_OR_RETURN(clone.clone_at, LocateInGroup(launcher, *parent, target));
  }
  if (clone.clone_at.empty()) {
    session.Say(absl::StrCat(clone.group, " is already a clone of ", parent->group));
  } else {
    RETURN_IF_ERROR(launcher::CloneGroup(launcher, *parent, clone,
                                         {control::IsSnapshotName(target.text) ? target.text : "",
                                          flags.overrides, target.dry_run}));
    session.Say(absl::StrCat(clone.group, target.dry_run ? " would be" : "", " cloned from ",
                             parent->group, " at the LSNs ", absl::StrJoin(clone.clone_at, "/")));
  }
  if (session.json)
    session.Print({{"name", clone.group},
                   {"parent", parent->group},
                   {"created", !existing},
                   {"reset", existing && flags.reset},
                   {"dry_run", target.dry_run}});
  if (target.dry_run) {
    Effects effects;
    if (existing && flags.reset) {
      effects = EffectsOfReset(first, launcher.record().on_hosts());
      effects.insert(effects.begin(), "discard the data and history of " + clone.group);
    }
    if (serves) effects.emplace_back("start its shards");
    PrintEffects(session, effects);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto max_bytes, ParseMaxSize(flags.max_size));
  for (int index = 1; max_bytes && index <= clone.count; ++index)
    RETURN_IF_ERROR(launcher::SetSizeLimit(launcher, clone.VolumeOf(index), *max_bytes));
  if (serves) RETURN_IF_ERROR(StartGroup(session, launcher, clone.group));
  if (existing && flags.reset) watch.ReportReset(session);
  if (!serves) session.Say("Next:  " + process::Command({"redis", clone.group}));
  return absl::OkStatus();
}

}  // namespace hexad::cli
