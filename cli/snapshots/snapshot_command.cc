// hexad snapshot VOLUME NAME, snapshot list and snapshot drop.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/guards/guard_flags.h"
#include "cli/history/snapshot_text.h"
#include "cli/past.h"
#include "cli/snapshots/commands.h"
#include "cli/snapshots/take_snapshot.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "launcher/look.h"
#include "launcher/servers/guard_checks.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr ptrdiff_t kMaxNamedSnapshots = 100;

struct SnapshotOptions {
  std::string volume;
  std::string name;
  std::string at;
  std::string expire;
  bool dry_run = false;
  servers::GuardOverrides overrides;
};

absl::Status CheckNewSnapshotName(const std::string& name) {
  const bool is_reserved =
      name.starts_with("auto-") || name.starts_with("undo-") || name.starts_with("dropped-");
  if (control::IsSnapshotName(name) && !is_reserved) return absl::OkStatus();
  return process::WrongUsage({"a snapshot cannot be called '" + name + "'",
                              "a name has up to 63 of a-z, 0-9, - and _, and begins with a letter; "
                              "now, auto-*, undo-* and "
                              "dropped-* are reserved",
                              "before-migration"});
}

absl::Status RunTakeSnapshot(const Session& session, const SnapshotOptions& options) {
  RETURN_IF_ERROR(CheckNewSnapshotName(options.name));
  compute::SnapshotInfo snapshot{.name = options.name};
  if (!options.expire.empty()) {
    ASSIGN_OR_RETURN(
        const absl::Duration lifetime,
        ParseDurationOption("--expire", options.expire, absl::Minutes(1), absl::Hours(24 * 3'650)));
    snapshot.expires_ms = NowMicros() / 1'000 + absl::ToInt64Milliseconds(lifetime);
  }
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, options.volume));
  ASSIGN_OR_RETURN(const auto own, control::SnapshotsOf(launcher.cluster(), set.volumes[0].id()));
  const std::string list = process::Command({"snapshot", "list", set.name});
  if (std::ranges::count(own, options.name, &compute::SnapshotInfo::name) > 0) {
    return process::Failed(absl::StatusCode::kAlreadyExists,
                           {set.name + " has a snapshot " + options.name + " already", "", list});
  }
  if (std::ranges::count(own, snapshot.kind, &compute::SnapshotInfo::kind) >= kMaxNamedSnapshots) {
    return process::Refused(
        {absl::StrCat(set.name, " has ", kMaxNamedSnapshots, " named snapshots"),
         "that is the limit; drop one", list});
  }
  const auto taken = TakeSnapshots(launcher, set, options.at, set, snapshot);
  if (!taken.ok() && !process::ProblemOf(taken.status()).next.empty()) return taken.status();
  if (!taken.ok()) {
    return process::Failed(taken.status().code(),
                           {"cannot take a snapshot of " + set.name,
                            std::string(taken.status().message()), process::Command({"status"})});
  }
  if (session.json) {
    session.Print(SnapshotsJson({*taken}).front());
    session.Add("volume", set.name);
  }
  session.Say(absl::StrCat("snapshot ", SnapshotText(*taken), " of ", set.name, " taken"));
  session.Say(absl::StrCat(
      "Return:  ", process::Command({"backtrack", set.name, "--to", taken->name}),
      "    Copy:  ", process::Command({"clone", set.name, "NEW", "--at", taken->name})));
  return absl::OkStatus();
}

absl::Status RunListSnapshots(const Session& session, const SnapshotOptions& options) {
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, options.volume));
  ASSIGN_OR_RETURN(const auto own, control::SnapshotsOf(launcher.cluster(), set.volumes[0].id()));
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  uint64_t held_bytes = 0;
  for (const compute::VolumeEntry& volume : set.volumes)
    held_bytes += control::BytesHeldForSnapshots(cluster, volume.id());
  if (session.json) {
    session.Print(
        {{"volume", set.name}, {"snapshots", SnapshotsJson(own)}, {"held_bytes", held_bytes}});
  } else if (own.empty()) {
    std::cout << set.name
              << " has no snapshots.  Next: " << process::Command({"snapshot", set.name, "NAME"})
              << "\n";
  } else {
    PrintSnapshots(own, session.colour, std::cout);
    std::cout << "With its clones, they keep " << Bytes(held_bytes)
              << " of old pages on each copy, as of the last sweep.\n";
  }
  return absl::OkStatus();
}

absl::Status RunDropSnapshot(const Session& session, const SnapshotOptions& options) {
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, options.volume));
  const auto readers =
      servers::VolumeReaders::Find(launcher.cluster(), launcher::ReadersIn(&launcher.dir()));
  launcher::GuardChecks checks;
  bool exists = false;
  for (const compute::VolumeEntry& volume : set.volumes) {
    const auto entry = control::FindVolume(launcher.cluster(),
                                           compute::SnapshotVolumeName(volume.id(), options.name));
    if (absl::IsNotFound(entry.status())) continue;
    RETURN_IF_ERROR(entry.status());
    exists = true;
    checks.readers.Update(readers.CheckNone(*entry));
  }
  if (!exists) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {set.name + " has no snapshot '" + options.name + "'", "",
                            process::Command({"snapshot", "list", set.name})});
  }
  RETURN_IF_ERROR(
      launcher::RefuseIfGuarded("cannot drop snapshot " + options.name, checks, options.overrides));
  if (!options.dry_run) RETURN_IF_ERROR(DropSnapshots(launcher, set, options.name));
  if (session.json)
    session.Print({{"volume", set.name}, {"name", options.name}, {"dry_run", options.dry_run}});
  session.Say(absl::StrCat("snapshot ", options.name, " of ", set.name,
                           options.dry_run ? " would be dropped" : " dropped"));
  return absl::OkStatus();
}

}  // namespace

void AddSnapshot(CLI::App& app, Session& session) {
  const auto options = std::make_shared<SnapshotOptions>();
  const auto run = [&session, options](auto function) {
    return [&session, options, function] {
      session.run = [&session, options, function] { return function(session, *options); };
    };
  };
  CLI::App* snapshot = app.add_subcommand("snapshot", "Keep a state of a volume under a name");
  snapshot->require_subcommand(1);

  CLI::App* take = snapshot->add_subcommand("create", "Take a snapshot; `create` may be omitted");
  take->add_option("VOLUME", options->volume, "Volume name")->required();
  take->add_option("NAME", options->name, "Name of the snapshot")->required();
  AddTimeOption(*take, options->at, "An LSN, a time or another snapshot; default: now");
  take->add_option("--expire", options->expire, "Drop it after this long, such as 30d")
      ->type_name("DURATION");
  take->fallthrough()->callback(run(RunTakeSnapshot));

  CLI::App* list = snapshot->add_subcommand("list", "List a volume's snapshots");
  list->add_option("VOLUME", options->volume, "Volume name")->required();
  list->fallthrough()->callback(run(RunListSnapshots));

  CLI::App* drop = snapshot->add_subcommand("drop", "Delete a snapshot");
  drop->add_option("VOLUME", options->volume, "Volume name")->required();
  drop->add_option("NAME", options->name, "Name of the snapshot")->required();
  drop->add_flag("--dry-run", options->dry_run, "Check that it can be dropped; change nothing");
  AddGuardFlags(*drop, {servers::Guard::kReaders}, options->overrides);
  drop->fallthrough()->callback(run(RunDropSnapshot));
}

}  // namespace hexad::cli
