#include "cli/verbs/volume_drop.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/guards/drop_guards.h"
#include "cli/guards/guard_flags.h"
#include "cli/jobs/runner_command.h"
#include "cli/mirror/stop.h"
#include "cli/servers/groups.h"
#include "control/base/explain.h"
#include "control/repair/orphans.h"
#include "control/status/picture.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/site_commands.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/backtrack_file.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct DropOptions {
  std::string name;
  std::string timeline;
  bool force = false;
  bool dry_run = false;
  servers::GuardOverrides overrides = {};
};

// What a drop would take away. Whether a writer is heard is found out by the drop itself.
absl::Status ShowDrop(const Session& session, launcher::Launcher& launcher,
                      const std::string& name) {
  const control::ClusterPicture cluster = launcher::Look(launcher);
  if (absl::Status known = control::CheckVolumesKnown(cluster); !known.ok()) return known;
  const auto volume = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) return launcher::UnknownVolume(name);
  const std::string& writer = volume->writer;
  if (session.json) {
    session.Print({{"would_drop", name},
                   {"pgs", volume->pgs.size()},
                   {"pages", volume->pages_seen},
                   {"writer", writer},
                   {"dry_run", true}});
    return absl::OkStatus();
  }
  std::cout << "would drop volume " << name << ": " << Thousands(volume->pages_seen) << " pages in "
            << Count(volume->pgs.size(), "PG") << "\n";
  if (!writer.empty()) {
    std::cout << writer << " writes to it, so it would be refused without --force\n";
  }
  return cluster.jobs.all.empty() ? absl::OkStatus() : StopJobsOf(session, name, /*dry_run=*/true);
}

// Nothing if it cannot be read; the drop then reports the cause.
std::optional<quorum::VolumeRole> RoleToDrop(const launcher::Launcher& launcher,
                                             const std::string& volume) {
  const auto engine = launcher.cluster().ConnectEngine();
  const auto state = engine.ok() ? control::ReadReplication(**engine, volume) : engine.status();
  return state.ok() ? std::optional(state->role) : std::nullopt;
}

absl::Status RunDrop(const Session& session, const DropOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  RETURN_IF_ERROR(control::RefuseIfProtected(launcher->cluster(), options.name));
  if (options.dry_run) WarnOfDropGuards(*launcher, options.name, options.overrides);
  if (options.dry_run) return ShowDrop(session, *launcher, options.name);
  const auto role = RoleToDrop(*launcher, options.name);
  if (role == quorum::VolumeRole::kDemoted && !options.force) {
    return control::Refused(
        {absl::StrCat("volume ", options.name, " is a demoted primary"),
         "it may have commits that no other cluster has",
         absl::StrCat("to override: ",
                      control::Command({"volume", "drop", options.name, "--force"}))});
  }
  // Only a replayer writes a mirror, and it ends with the drop.
  const bool force = options.force || role == quorum::VolumeRole::kMirror;
  const std::string writer = launcher::KnownWriterOf(*launcher, options.name);
  if (!writer.empty() && !force) {
    return control::Refused(
        {absl::StrCat("volume ", options.name, " is open"), absl::StrCat(writer, " writes to it"),
         absl::StrCat("to override: ",
                      control::Command({"volume", "drop", options.name, "--force"}))});
  }
  ASSIGN_OR_RETURN(const auto fence, AskDropGuards(*launcher, options.name, options.overrides,
                                                   force ? DropStage::kFence : DropStage::kCheck));
  if (std::ranges::count(launcher->record().clones, options.name) > 0) {
    if (absl::Status left = launcher::ForgetClone(*launcher, options.name); !left.ok()) return left;
  }
  auto cluster = launcher::ConnectToNodes(launcher->dir());
  if (!cluster.ok()) return cluster.status();
  const absl::Status dropped = (*cluster)->Drop(options.name, force);
  absl::Status announced = hexad::process::AnnounceBacktrack(launcher->dir().backtrack_file());
  // A compute can no longer renew its lease, but serves cached rows until that expires.
  if (dropped.ok() && options.force) {
    std::this_thread::sleep_for(std::chrono::milliseconds(compute::kComputeLease.length.millis()));
  }
  if (absl::IsFailedPrecondition(dropped)) {
    return control::Refused(
        {absl::StrCat("volume ", options.name, " is in use"), std::string(dropped.message()),
         absl::StrCat("to override: ",
                      control::Command({"volume", "drop", options.name, "--force"}))});
  }
  if (dropped.ok() || absl::IsNotFound((*cluster)->Find(options.name).status())) {
    RETURN_IF_ERROR(launcher::CommandsOf(*launcher).forget(*launcher, options.name));
  }
  if (absl::IsNotFound(dropped)) return launcher::UnknownVolume(options.name);
  if (dropped.ok() && !announced.ok()) return announced;
  if (!dropped.ok()) {
    return control::Failed(dropped.code(),
                           {absl::StrCat("cannot drop volume ", options.name),
                            std::string(dropped.message()), control::Command({"status"})});
  }
  if (session.json) session.Print({{"dropped", options.name}});
  session.Say(absl::StrCat("volume ", options.name, " dropped"));
  LeavePeers(session, options.name);
  return StopJobsOf(session, options.name, /*dry_run=*/false);
}

absl::Status RunDropByName(const Session& session, const DropOptions& options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.name));
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(launcher, options.name));
  if (!group) return RunDrop(session, options);
  for (int index = 1; index <= group->count; ++index) {
    const std::string shard = group->VolumeOf(index);
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), shard));
    if (!options.dry_run)
      RETURN_IF_ERROR(
          AskDropGuards(launcher, shard, options.overrides, DropStage::kCheck).status());
    if (options.force || options.dry_run || launcher::KnownWriterOf(launcher, shard).empty())
      continue;
    return control::Refused(
        {"shard " + shard + " is open", "",
         "to override: " + control::Command({"volume", "drop", options.name, "--force"})});
  }
  return ForEachShard(session, *group, [&](const std::string& shard) {
    const absl::Status dropped =
        RunDrop(session, {shard, "", options.force, options.dry_run, options.overrides});
    return absl::IsNotFound(dropped) ? absl::OkStatus() : dropped;  // by an interrupted attempt
  });
}

absl::Status RunDropTimeline(const Session& session, const DropOptions& options) {
  const std::string& text = options.timeline;
  uint64_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  if (error != std::errc() || end != text.data() + text.size()) {
    return control::WrongUsage({absl::StrCat("--timeline ", text, " is invalid"),
                                "a timeline id has up to 16 hexadecimal digits",
                                control::Command({"doctor"})});
  }
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  absl::Status dropped =
      control::DropOrphanTimeline(launcher->cluster(), TimelineId(id), options.dry_run);
  if (!dropped.ok()) return dropped;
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
  CLI::App* drop = volume.add_subcommand("drop", "Delete a volume and its data");
  drop->fallthrough();
  CLI::Option* name = drop->add_option("NAME", options->name, "Volume name");
  CLI::Option* timeline =
      drop->add_option("--timeline", options->timeline,
                       "Instead of NAME: the id of a timeline without a name, as doctor lists it")
          ->excludes(name);
  drop->add_flag("--dry-run", options->dry_run, "Show what would be deleted; change nothing");
  drop->add_flag("--force", options->force, "Proceed even if the volume has an active writer");
  AddGuardFlags(*drop, {servers::Guard::kReaders, servers::Guard::kBackup}, options->overrides);
  drop->callback([&session, options, name, timeline] {
    if (name->empty() && timeline->empty()) throw CLI::RequiredError("NAME");
    const auto run = name->empty() ? RunDropTimeline : RunDropByName;
    session.run = [&session, options, run] { return run(session, *options); };
  });
}

}  // namespace hexad::cli
