#include "cli/verbs/volume_drop.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/guards/drop_guards.h"
#include "cli/guards/guard_flags.h"
#include "cli/mirror/stop.h"
#include "cli/past.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_effects.h"
#include "control/repair/orphans.h"
#include "control/snapshots.h"
#include "control/status/picture.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/servers/leftovers.h"
#include "launcher/snapshots/dropped_volumes.h"
#include "launcher/snapshots/move_volume.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/backtrack_file.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct DropOptions {
  std::string name;
  std::string timeline;
  std::string id;  // of a volume that is dropped already
  bool force = false;
  bool dry_run = false;
  bool if_exists = false;
  bool purge = false;
  servers::GuardOverrides overrides = {};
};

const char* WhatOutlivesJob(control::JobKind kind) {
  return kind == control::JobKind::kBackup ? "the archive stays"
                                           : "the other cluster's volume stays";
}

std::string PurgeAdvice(const DropOptions& options) {
  std::vector<std::string> words = {"volume", "drop", options.name, "--purge"};
  if (options.force) words.emplace_back("--force");
  return "to delete it and its snapshots for good: " + process::Command(words);
}

absl::Status CannotKeep(const std::string& name, const absl::Status& cause,
                        const DropOptions& options) {
  return process::Failed(
      cause.code(), {"volume " + name + " was not dropped, because it cannot be kept for an undrop",
                     process::ProblemOf(cause).what, PurgeAdvice(options)});
}

// Before anything is changed.
absl::StatusOr<launcher::DropOutcome> ChooseOutcome(const launcher::Launcher& launcher,
                                                    const compute::VolumeEntry& volume,
                                                    const DropOptions& options) {
  if (options.purge) return launcher::DropOutcome();
  auto outcome = launcher::ForeseeDrop(launcher, volume);
  if (!outcome.ok()) return CannotKeep(volume.name, outcome.status(), options);
  if (outcome->fate != servers::DropFate::kNeedsPurge) return outcome;
  return process::Refused({"the drop of volume " + options.name + " could not be undone",
                           "disk space is too scarce to keep it", PurgeAdvice(options)});
}

// What a drop would take away. Whether a writer is heard is found out by the drop itself.
absl::Status ShowDrop(const Session& session, launcher::Launcher& launcher,
                      const compute::VolumeEntry& entry, const DropOptions& options) {
  const std::string& name = entry.name;
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  RETURN_IF_ERROR(control::CheckVolumesKnown(cluster));
  const auto volume = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) return launcher::UnknownVolume(name);
  const std::string& writer = volume->writer;
  // The drop also removes a server whose settings are damaged.
  Effects effects = EffectsOfDrop(ServerOrNone(launcher, name).value_or(control::ServerSpec()));
  for (const control::JobStatus& job : cluster.jobs.all) {
    if (job.id.volume == name && !absl::IsNotFound(job.spec.status()))
      effects.push_back(
          absl::StrCat("stop its ", NameOf(job.id.kind), "; ", WhatOutlivesJob(job.id.kind)));
  }
  if (launcher::HoldsTables(launcher, name))
    effects.emplace_back("stop listing its DynamoDB backups, which stay as volumes");
  const auto outcome = ChooseOutcome(launcher, entry, options);
  WarnOfRefusal(outcome.status());
  if (outcome.ok() && outcome->fate == servers::DropFate::kKept) {
    effects.emplace_back(
        "keep its last state and its settings for 24 hours, for an undrop; longer if it has named "
        "snapshots");
  } else {
    effects.emplace_back(outcome.ok() && !options.purge
                             ? "delete its data for good"
                             : "delete its data and its snapshots for good");
  }
  if (session.json) {
    session.Print({{"would_drop", name},
                   {"pgs", volume->pgs.size()},
                   {"pages", volume->pages_seen},
                   {"writer", writer},
                   {"dry_run", true}});
  } else {
    std::cout << "would drop volume " << name << ": " << Thousands(volume->pages_seen)
              << " pages in " << Count(volume->pgs.size(), "PG") << "\n";
    if (!writer.empty())
      std::cout << writer << " writes to it, so it would be refused without --force\n";
  }
  PrintEffects(session, effects);
  return absl::OkStatus();
}

// Nothing if it cannot be read; the drop then reports the cause.
std::optional<quorum::VolumeRole> RoleToDrop(const launcher::Launcher& launcher,
                                             const std::string& volume) {
  const auto engine = launcher.cluster().ConnectEngine();
  const auto state = engine.ok() ? control::ReadReplication(**engine, volume) : engine.status();
  return state.ok() ? std::optional(state->role) : std::nullopt;
}

absl::Status CleanUp(const Session& session, launcher::Launcher& launcher, const std::string& name,
                     compute::VolumeId dropped) {
  ASSIGN_OR_RETURN(
      const launcher::RemovedLeftovers removed,
      CleanUpAfterDrop(launcher, name, dropped, std::bind_front(LeavePeers, std::cref(session))));
  for (const control::JobKind kind : removed.jobs)
    session.Say(absl::StrCat("its ", NameOf(kind), " stopped; ", WhatOutlivesJob(kind)));
  if (removed.table_backups.empty()) return absl::OkStatus();
  session.Say(absl::StrCat(
      "its DynamoDB backups stay, as the volumes ", absl::StrJoin(removed.table_backups, ", "),
      ".  Clone one to use it, or: ", process::Command({"volume", "drop", "NAME"})));
  return absl::OkStatus();
}

absl::Status CannotDrop(const std::string& name, const absl::Status& cause) {
  return process::Failed(cause.code(),
                         {absl::StrCat("cannot drop volume ", name), std::string(cause.message()),
                          process::Command({"status"})});
}

// Nothing if there is no such volume, or if it is not one of the group's.
absl::StatusOr<std::optional<compute::VolumeEntry>> FindToDrop(
    const launcher::Launcher& launcher, const std::string& name,
    const std::optional<control::ShardSpec>& group) {
  ASSIGN_OR_RETURN(const auto cluster, launcher::ConnectToNodes(launcher.dir()));
  const auto volume = cluster->Find(name);
  if (absl::IsNotFound(volume.status())) return std::nullopt;
  if (!volume.ok()) return CannotDrop(name, volume.status());
  if (!group) return *volume;
  ASSIGN_OR_RETURN(const bool is_shard, launcher::IsShardOf(launcher, *group, *volume));
  return is_shard ? std::optional(*volume) : std::nullopt;
}

absl::Status RefuseWithoutForce(const DropOptions& options, const std::string& what,
                                const std::string& why) {
  return process::Refused(
      {what, why, "to override: " + process::Command({"volume", "drop", options.name, "--force"})});
}

struct PlannedDrop {
  compute::VolumeEntry volume;
  bool force = false;
  DropGuards guards;
  std::optional<compute::SnapshotInfo> kept = {};  // its last state, for an undrop
  launcher::DropOutcome outcome = {};
  std::shared_ptr<compute::Volume> writer = nullptr;  // keeps others off from then on
};

absl::StatusOr<PlannedDrop> PlanDrop(launcher::Launcher& launcher,
                                     const compute::VolumeEntry& volume,
                                     const DropOptions& options) {
  RETURN_IF_ERROR(ForgetEarlierServer(launcher, volume.name).status());
  const auto role = RoleToDrop(launcher, volume.name);
  // Only a replayer writes a mirror, and it ends with the drop.
  const bool force = options.force || role == quorum::VolumeRole::kMirror;
  const std::string writer = launcher::KnownWriterOf(launcher, volume.name);
  const bool is_demoted = role == quorum::VolumeRole::kDemoted;
  auto guards = DropGuards::Check(launcher, volume, options.overrides);
  if (force || (writer.empty() && !is_demoted)) {
    RETURN_IF_ERROR(guards.status());
    return PlannedDrop{volume, force, *std::move(guards)};
  }
  const std::string why =
      is_demoted ? "it may have commits that no other cluster has" : writer + " writes to it";
  if (guards.ok()) {
    return RefuseWithoutForce(
        options, "volume " + volume.name + (is_demoted ? " is a demoted primary" : " is open"),
        why);
  }
  if (process::ExitCodeOf(guards.status()) != process::ExitCode::kRefused) return guards.status();
  process::Problem refusal = process::ProblemOf(guards.status());
  absl::StrAppend(&refusal.why, "; ", why);
  absl::StrAppend(&refusal.next, "; in either case, add --force");
  return process::Refused(refusal);
}

absl::Status KeepLastStateOf(launcher::Launcher& launcher, PlannedDrop& drop, int64_t time_ms) {
  if (drop.outcome.fate != servers::DropFate::kKept) return absl::OkStatus();
  if (drop.force && !drop.guards.is_writer()) {
    ASSIGN_OR_RETURN(drop.writer, launcher::FenceWriters(launcher, drop.volume.name));
  }
  ASSIGN_OR_RETURN(drop.kept,
                   launcher::KeepForUndrop(launcher, drop.volume,
                                           drop.writer ? drop.writer->vdl() : Lsn(), time_ms));
  return absl::OkStatus();
}

absl::Status KeepLastStates(launcher::Launcher& launcher, std::map<std::string, PlannedDrop>& drops,
                            const DropOptions& options) {
  const int64_t time_ms = NowMicros() / 1'000;
  for (auto& [name, drop] : drops) {
    const absl::Status kept = KeepLastStateOf(launcher, drop, time_ms);
    if (!kept.ok()) return CannotKeep(name, kept, options);
  }
  return absl::OkStatus();
}

absl::Status ExecuteDrop(const Session& session, launcher::Launcher& launcher,
                         const PlannedDrop& drop, const DropOptions& options) {
  const std::string& name = drop.volume.name;
  if (std::ranges::count(launcher.record().clones, name) > 0)
    RETURN_IF_ERROR(launcher::ForgetClone(launcher, name));
  const absl::Status dropped = control::DropFoundVolume(launcher.cluster(), drop.volume,
                                                        drop.force || drop.guards.is_writer());
  absl::Status announced = hexad::process::AnnounceBacktrack(launcher.dir().backtrack_file());
  // A compute can no longer renew its lease, but serves cached rows until that expires.
  if (dropped.ok() && options.force && !drop.writer) {
    std::this_thread::sleep_for(std::chrono::milliseconds(compute::kComputeLease.length.millis()));
  }
  if (absl::IsFailedPrecondition(dropped) && drop.kept)
    RETURN_IF_ERROR(control::DropSnapshot(launcher.cluster(), *drop.kept));
  if (absl::IsFailedPrecondition(dropped))
    return RefuseWithoutForce(options, "volume " + name + " is in use",
                              std::string(dropped.message()));
  if (!dropped.ok()) return CannotDrop(name, dropped);
  if (session.json) session.Print({{"dropped", name}, {"kept", drop.kept.has_value()}});
  session.Say(absl::StrCat("volume ", name, " dropped"));
  if (drop.kept) {
    session.Say("Undo, for 24 hours:  " + process::Command({"volume", "undrop", options.name}));
  } else {
    if (!options.purge) session.Say("that cannot be undone: " + drop.outcome.why_not_kept);
    using enum launcher::NamedSnapshots;
    announced.Update(launcher::Purge(launcher, drop.volume.id(), options.purge ? kGo : kStay));
  }
  announced.Update(CleanUp(session, launcher, name, drop.volume.id()));
  return announced;
}

// Finishes an interrupted drop, or gives up an unfinished clone.
absl::Status CleanUpFreeName(const Session& session, launcher::Launcher& launcher,
                             const std::string& name,
                             const std::optional<control::ShardSpec>& group) {
  const auto left = launcher::FindServerSpec(launcher, name);
  // A shard's name may have gone to another clone, which is unfinished.
  if (group && left.ok() && left->shard.group_id != group->group_id) return absl::OkStatus();
  return CleanUp(session, launcher, name, compute::VolumeId());
}

// A repeated command must not reach an earlier volume of the name, whose named snapshots were promised to stay.
absl::Status CheckPurgesNoNamedSnapshot(const launcher::Launcher& launcher, const std::string& name,
                                        compute::VolumeId id) {
  ASSIGN_OR_RETURN(const auto own, control::SnapshotsOf(launcher.cluster(), id));
  const auto named =
      std::ranges::find(own, compute::SnapshotKind::kNamed, &compute::SnapshotInfo::kind);
  if (named == own.end()) return absl::OkStatus();
  return process::Refused(
      {"a dropped volume " + name + " has the snapshot " + named->name, "only its id deletes it",
       process::Command({"volume", "drop", name, "--purge", "--id", control::IdText(id)})});
}

// Returns whether there was a dropped volume of that name.
absl::StatusOr<bool> PurgeDropped(const Session& session, launcher::Launcher& launcher,
                                  const DropOptions& options) {
  ASSIGN_OR_RETURN(const auto dropped, launcher::FindDropped(launcher, options.name, options.id));
  if (dropped.empty()) return false;
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  ASSIGN_OR_RETURN(const auto volumes, engine->List());
  for (const compute::VolumeEntry& entry : dropped) {
    const compute::VolumeId id = entry.policy.snapshot->volume_id;
    const bool is_back = std::ranges::count(volumes, id, &compute::VolumeEntry::id) > 0;
    if (!is_back && options.id.empty())
      RETURN_IF_ERROR(CheckPurgesNoNamedSnapshot(launcher, options.name, id));
    if (!options.dry_run)
      RETURN_IF_ERROR(is_back ? FinishUndrop(launcher, entry)
                              : launcher::Purge(launcher, id, launcher::NamedSnapshots::kGo));
  }
  if (session.json) session.Print({{"purged", options.name}, {"dry_run", options.dry_run}});
  session.Say(absl::StrCat("the dropped volume ", options.name,
                           options.dry_run ? " would be" : " is", " deleted for good"));
  return true;
}

absl::Status ReportNoVolume(const Session& session, launcher::Launcher& launcher,
                            const DropOptions& options) {
  ASSIGN_OR_RETURN(const bool has_purged,
                   options.purge ? PurgeDropped(session, launcher, options) : false);
  if (has_purged) return absl::OkStatus();
  if (!options.if_exists) {
    const std::string which =
        options.name + (options.id.empty() ? "" : " with the id " + options.id);
    return launcher::UnknownVolume(which);
  }
  if (session.json) {
    session.Print({{options.dry_run ? "would_drop" : "dropped", nullptr}});
    if (options.dry_run) session.Add("dry_run", true);
  }
  session.Say(absl::StrCat("there is no volume ", options.name, ", so there is nothing to drop"));
  return absl::OkStatus();
}

// By name: the volume, or those of the group's shards that exist. None is protected.
absl::StatusOr<std::map<std::string, compute::VolumeEntry>> FindAllToDrop(
    const launcher::Launcher& launcher, const std::string& name,
    const std::optional<control::ShardSpec>& group) {
  std::map<std::string, compute::VolumeEntry> volumes;
  for (int index = 1; index <= (group ? group->count : 1); ++index) {
    ASSIGN_OR_RETURN(const auto volume,
                     FindToDrop(launcher, group ? group->VolumeOf(index) : name, group));
    if (!volume) continue;
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), volume->name));
    volumes[volume->name] = *volume;
  }
  return volumes;
}

absl::Status RunDropByName(const Session& session, const DropOptions& options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.name));
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  process::UniqueFd lock;
  if (!options.dry_run) {
    ASSIGN_OR_RETURN(lock, launcher::LockBranch(launcher, options.name));
    RETURN_IF_ERROR(launcher.dir().Reload());
  }
  if (!options.id.empty()) return ReportNoVolume(session, launcher, options);
  RETURN_IF_ERROR(launcher::CheckIsNoShard(launcher, options.name));
  ASSIGN_OR_RETURN(const auto group, launcher::FindGroup(launcher, options.name));
  ASSIGN_OR_RETURN(const auto volumes, FindAllToDrop(launcher, options.name, group));
  // No shard is disturbed until all guards are clear, and none is dropped until all copies are final.
  std::map<std::string, PlannedDrop> drops;
  for (const auto& [name, volume] : volumes) {
    if (options.dry_run) {
      DropGuards::Warn(launcher, volume, options.overrides);
      continue;
    }
    ASSIGN_OR_RETURN(PlannedDrop drop, PlanDrop(launcher, volume, options));
    ASSIGN_OR_RETURN(drop.outcome, ChooseOutcome(launcher, volume, options));
    drops.emplace(name, std::move(drop));
  }
  for (auto& [name, drop] : drops)
    RETURN_IF_ERROR(drop.guards.KeepWritersOff(launcher, drop.force));
  RETURN_IF_ERROR(KeepLastStates(launcher, drops, options));
  const auto run = [&](const std::string& name) -> absl::Status {
    if (drops.contains(name)) return ExecuteDrop(session, launcher, drops.at(name), options);
    if (volumes.contains(name)) return ShowDrop(session, launcher, volumes.at(name), options);
    if (!options.dry_run) RETURN_IF_ERROR(CleanUpFreeName(session, launcher, name, group));
    return group ? absl::OkStatus() : ReportNoVolume(session, launcher, options);
  };
  return group ? ForEachShard(session, *group, run) : run(options.name);
}

absl::Status RunDropTimeline(const Session& session, const DropOptions& options) {
  const std::string& text = options.timeline;
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (error != std::errc() || end != text.data() + text.size()) {
    return process::WrongUsage({absl::StrCat("--timeline ", text, " is invalid"),
                                "a timeline id has up to 16 hexadecimal digits",
                                process::Command({"doctor"})});
  }
  ASSIGN_OR_RETURN(auto launcher, session.OpenCluster());
  RETURN_IF_ERROR(control::DropOrphanTimeline(launcher.cluster(), TimelineId(id), options.dry_run));
  if (session.json) {
    session.Print(
        {{options.dry_run ? "would_drop" : "dropped", text}, {"dry_run", options.dry_run}});
  }
  session.Say(options.dry_run ? "would drop timeline " + text : "timeline " + text + " dropped");
  return absl::OkStatus();
}

}  // namespace

void AddVolumeDrop(CLI::App& volume, Session& session) {
  const auto options = std::make_shared<DropOptions>();
  CLI::App* drop = volume.add_subcommand(
      "drop", "Delete a volume; unless it is a clone, that can be undone for 24 hours");
  drop->fallthrough();
  CLI::Option* name = drop->add_option("NAME", options->name, "Volume name");
  CLI::Option* timeline =
      drop->add_option("--timeline", options->timeline,
                       "Instead of NAME: the id of a timeline without a name, as doctor lists it")
          ->excludes(name);
  drop->add_flag("--dry-run", options->dry_run, "Show what would be deleted; change nothing");
  drop->add_flag("--if-exists", options->if_exists, "Succeed if there is no such volume")
      ->excludes(timeline);
  drop->add_flag(
          "--purge", options->purge,
          "Free its space at once, with its snapshots; also for a volume that is dropped already")
      ->excludes(timeline);
  drop->add_option("--id", options->id, "With --purge: only this dropped volume of that name")
      ->type_name("ID")
      ->needs("--purge");
  drop->add_flag("--force", options->force, "Proceed even if the volume has an active writer");
  AddGuardFlags(*drop, {servers::Guard::kReaders, servers::Guard::kBackup, servers::Guard::kMirror},
                options->overrides);
  drop->callback([&session, options, name, timeline] {
    if (name->empty() && timeline->empty()) throw CLI::RequiredError("NAME");
    const auto run = name->empty() ? RunDropTimeline : RunDropByName;
    session.run = [&session, options, run] { return run(session, *options); };
  });
}

}  // namespace hexad::cli
