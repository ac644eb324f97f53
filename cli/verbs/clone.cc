// hexad clone VOLUME NEW [--at LSN|TIME|-5m]: a new volume that begins as another one was, without
// copying anything (docs/internals/forks.md).
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/branches/branch_flags.h"
#include "cli/format.h"
#include "cli/guards/guard_flags.h"
#include "cli/past.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_effects.h"
#include "cli/servers/server_output.h"
#include "cli/snapshots/replace_data.h"
#include "cli/status_view.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "control/admin_client.h"
#include "control/snapshots.h"
#include "control/status/picture.h"
#include "control/upgrade.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/jobs/job_cluster.h"
#include "launcher/look.h"
#include "launcher/plan_cluster.h"
#include "launcher/server_files.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/servers/stopped_servers.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;

struct CloneOptions {
  std::string volume;
  std::string name;
  std::string at;
  bool dry_run = false;
  bool replace = false;
  BranchFlags branch;
};

absl::Status CannotClone(const CloneOptions& options, const absl::Status& why) {
  if (!process::ProblemOf(why).next.empty()) return why;
  const std::string next = absl::IsAlreadyExists(why) || absl::IsNotFound(why)
                               ? process::Command({"volume", "list"})
                               : process::Command({"history", options.volume});
  return Failed(why.code(), {absl::StrCat("cannot clone volume ", options.volume),
                             std::string(why.message()), next});
}

// What the clone's own keys hold on all disks; nothing if its segments do not tell.
std::optional<uint64_t> CopiedBytes(launcher::Launcher& launcher, const std::string& clone) {
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  const auto volume = std::ranges::find(cluster.volumes, clone, &control::VolumePicture::name);
  if (volume == cluster.volumes.end()) return std::nullopt;
  return volume->own_bytes;
}

void Print(const launcher::Launcher& launcher, const CloneOptions& options,
           const control::CloneResult& clone, std::optional<uint64_t> copied) {
  const v1::CloneVolumeAnswer& made = clone.answer;
  std::cout << "volume " << options.name << " cloned from " << options.volume << " at "
            << CommitText(made.forked_at()) << " in " << Micros(made.clone_us());
  if (copied.has_value()) std::cout << ", " << Bytes(*copied) << " copied";
  std::cout << "\n";
  if (clone.flush.has_value() && !clone.flush->vdl.has_value() &&
      !launcher::IsPaused(launcher.dir(), options.volume)) {
    std::cout << "no mount of " << options.volume
              << " responds; the clone has all durable writes\n";
  }
  if (options.branch.serve) return;
  // What holds files is for a mount, and no compute remembers it.
  if (std::ranges::count(launcher.record().clones, options.name) == 0) {
    const auto server = launcher::FindServerSpec(launcher, options.volume);
    std::cout << "Next:  "
              << (!server.ok() ? process::Command({"mount", options.name, "FOLDER"})
                               : process::Command({server->engine, options.name}))
              << "\n";
    return;
  }
  if (!made.has_volume()) {
    std::cout << "the compute is not running; start it to write to the clone:  "
              << process::Command({"up"}) << "\n";
    return;
  }
  std::cout << "writer: compute at " << control::AdminClient(launcher.cluster()).Writer().address
            << ", epoch " << made.volume().epoch_number() << ", opened in "
            << Micros(made.opening_us()) << "\n";
}

Effects EffectsOfBranch(const launcher::Launcher& launcher, const BranchFlags& flags,
                        const launcher::BranchRequest& request, const launcher::BranchPlan& plan) {
  const control::ServerSpec server = plan.server.value_or(control::ServerSpec());
  Effects effects;
  const bool has_server = FindServerSpec(launcher, plan.parent.name).ok();
  if (request.reset) {
    effects = EffectsOfReset(server, launcher.record().on_hosts());
    if (plan.existing)
      effects.insert(effects.begin(),
                     "discard the data of volume " + plan.existing->name + ", and its history");
  }
  if ((request.reset || !plan.existing) && has_server)
    effects.emplace_back(
        "detach its server from the parent's replication, archives, scheduled jobs and remote "
        "tables");
  if (!flags.init_sql.empty()) {
    effects.push_back(plan.existing && !request.reset
                          ? "restart its server and run " + flags.init_sql +
                                ", unless that text ran last"
                          : "run " + flags.init_sql + " before the first client connects");
  }
  if (request.expire_ms > 0) {
    effects.push_back(absl::StrCat(has_server ? "pause it when idle, and " : "", "drop it after ",
                                   flags.expire, " without a client"));
  }
  if (request.expire_ms == 0) effects.emplace_back("never let it expire");
  if (flags.serve)
    effects.emplace_back("start its server, or restart it if the new settings need that");
  return effects;
}

absl::Status ShowClonePlan(const Session& session, const launcher::Launcher& launcher,
                           const CloneOptions& options, const launcher::BranchRequest& branch) {
  const v1::CloneVolumeRequest& request = branch.clone;
  auto parent = control::VolumeView::Of(launcher.cluster(), options.volume);
  if (!parent.ok()) return CannotClone(options, parent.status());
  const auto plan = launcher::PlanBranch(launcher, branch);
  if (!plan.ok()) return CannotClone(options, plan.status());
  const Effects effects = EffectsOfBranch(launcher, options.branch, branch, *plan);
  if (plan->existing && !branch.reset) {
    session.Say("would keep volume " + options.name);
    if (session.json)
      session.Print({{"name", options.name}, {"parent", options.volume}, {"dry_run", true}});
    PrintEffects(session, effects);
    return absl::OkStatus();
  }
  if (!request.has_target()) RETURN_IF_ERROR(parent->ConfirmNewest().status());
  uint64_t lsn = parent->state().vdl();
  if (!request.snapshot().empty()) {
    lsn = request.target().lsn();
  } else if (request.has_target()) {
    const auto found = parent->Locate(request.target());
    if (!found.ok()) return CannotClone(options, found.status());
    lsn = found->before().lsn();
  }
  session.Say(absl::StrCat("would clone volume ", options.volume, " as ", options.name, " at LSN ",
                           Thousands(lsn), ", and copy no data"));
  if (session.json) {
    session.Print({{"name", options.name},
                   {"parent", options.volume},
                   {"forked_at", lsn},
                   {"dry_run", true}});
  }
  PrintEffects(session, effects);
  return absl::OkStatus();
}

void ShowClone(const Session& session, launcher::Launcher& launcher, const CloneOptions& options,
               const control::CloneResult& clone) {
  const v1::CloneVolumeAnswer& made = clone.answer;
  const std::optional<control::MountFlush>& flush = clone.flush;
  if (flush.has_value() && !flush->skipped.empty()) {
    std::cerr << "warning: the clone may lack unsynced writes: " << flush->skipped
              << ". To include them, run sync on a file of that mount and clone again\n";
  }
  const auto copied = CopiedBytes(launcher, options.name);
  if (!session.json) return Print(launcher, options, clone, copied);
  nlohmann::ordered_json json{{"name", options.name},
                              {"parent", options.volume},
                              {"forked_at", made.forked_at().lsn()},
                              {"clone_us", made.clone_us()}};
  if (made.forked_at().time_us() != 0) json["time"] = TimeText(made.forked_at().time_us());
  if (copied.has_value()) json["copied_bytes"] = *copied;
  if (flush.has_value()) json["flushed"] = flush->vdl.has_value() && flush->skipped.empty();
  if (made.has_volume()) {
    json["compute"] = launcher.client().Writer().address;
    json["opening_us"] = made.opening_us();
  }
  session.Print(json);
}

// The compute must not open an expiring clone at each start, because that counts as a use.
absl::Status UpdateStartList(launcher::Launcher& launcher, const launcher::BranchRequest& request) {
  const std::string& clone = request.clone.name();
  if (std::ranges::count(launcher.record().clones, clone) == 0) {
    if (request.expire_ms != 0) return absl::OkStatus();
    // --expire never. Without a server, that was accepted only because the parent holds tables.
    const absl::Status server = FindServerSpec(launcher, request.clone.volume()).status();
    return absl::IsNotFound(server) ? launcher::RememberClone(launcher, clone) : server;
  }
  ASSIGN_OR_RETURN(const auto volume, control::FindVolume(launcher.cluster(), clone));
  return volume.policy.expire_ms == 0 ? absl::OkStatus() : launcher::ForgetClone(launcher, clone);
}

absl::Status MakeBranch(const Session& session, launcher::Launcher& launcher, CloneOptions& options,
                        launcher::BranchRequest& request) {
  ASSIGN_OR_RETURN(const auto endpoint, ParseEndpointFlags(options.branch.endpoint));
  if (!launcher.record().on_hosts() && (options.branch.serve || request.reset)) {
    RETURN_IF_ERROR(control::RequireUserFilter(launcher.cluster(), "cannot serve " + options.name));
  }
  const auto branch = launcher::EnsureBranch(launcher, request);
  if (!branch.ok()) return CannotClone(options, branch.status());
  options.branch.serve |=
      branch->was_serving && (request.reset || request.expire_ms || !request.own.init_sql.empty());
  request.if_missing = true;  // if the rest has to be repeated
  request.reset = false;
  if (branch->made) {
    ShowClone(session, launcher, options, *branch->made);
  } else {
    session.Say(absl::StrCat("volume ", options.name, " is already a clone of ", options.volume));
    if (session.json) session.Print({{"name", options.name}, {"parent", options.volume}});
  }
  if (session.json) {
    session.Add("created", branch->made && !branch->was_reset);
    session.Add("reset", branch->was_reset);
  }
  if (branch->made && !branch->was_reset && request.clone.has_target() &&
      FindServerSpec(launcher, options.name).ok())
    session.Say("its server has the accounts and passwords of that time");
  if (request.expire_ms > 0) {
    ASSIGN_OR_RETURN(const auto jobs,
                     launcher::JobCluster::Open(session.dir, "", session.LauncherOptions()));
    ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
    RETURN_IF_ERROR(jobs.EnsureRunner());
    session.Say(absl::StrCat("it expires after ", options.branch.expire, " without a client"));
  }
  if (!options.branch.serve) return UpdateStartList(launcher, request);
  ASSIGN_OR_RETURN(const auto server, launcher::ServeBranch(launcher, request.clone, endpoint));
  PrintRunningServer(session, server);
  return absl::OkStatus();
}

// Before the clone is made.
absl::Status CheckCanServe(const launcher::Launcher& launcher, const CloneOptions& options) {
  ASSIGN_OR_RETURN(const auto endpoint, ParseEndpointFlags(options.branch.endpoint));
  const auto parent = launcher::FindServerSpec(launcher, options.volume);
  if (parent.ok()) return servers::CheckEndpointSupported(parent->engine, endpoint);
  if (!absl::IsNotFound(parent.status())) return parent.status();
  if (launcher::HoldsTables(launcher, options.volume)) {
    return process::WrongUsage({"volume " + options.volume + " holds DynamoDB tables",
                                "its clones are served at once, under their names",
                                "omit --serve and the options of servers"});
  }
  return process::WrongUsage({"there is no database server on a volume " + options.volume,
                              "--serve starts one like the parent's",
                              process::Command({"status"})});
}

absl::Status ChooseState(const launcher::Launcher& launcher, const CloneOptions& options,
                         int64_t typed_us, v1::CloneVolumeRequest& request) {
  ASSIGN_OR_RETURN(const auto snapshot,
                   control::FindSnapshot(launcher.cluster(), options.volume, options.at));
  if (snapshot) {
    request.set_snapshot(control::VolumeNameOf(*snapshot));
    request.mutable_target()->set_lsn(snapshot->lsn.value());
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), options.volume));
  ASSIGN_OR_RETURN(*request.mutable_target(), ParseTargetAt(view, options.at, typed_us));
  const absl::Status possible = CheckTarget(view, request.target(), options.at, PastOf::kBranches);
  return possible.ok() ? possible : CannotClone(options, possible);
}

absl::Status RunClone(const Session& session, CloneOptions options) {
  constexpr int kAttempts = 10;
  const int64_t typed_us = NowMicros();
  ASSIGN_OR_RETURN(launcher::BranchRequest request,
                   ParseBranchFlags(options.volume, options.name, options.branch));
  options.name = request.clone.name();
  const bool has_target = !options.at.empty() && !absl::EqualsIgnoreCase(options.at, "now");
  if (has_target && !IsLsnList(options.at) && !control::IsSnapshotName(options.at))
    RETURN_IF_ERROR(ParseTarget(options.at, typed_us).status());
  if (options.replace) {
    return RunReplace(session, {options.volume, has_target ? options.at : "", options.name},
                      {options.dry_run, options.branch.overrides});
  }
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const auto lock, launcher::LockBranch(launcher, options.name));
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(launcher, options.volume));
  if (group)
    return RunGroupClone(session, request.clone, options.branch,
                         {has_target ? options.at : "now", typed_us, options.dry_run});
  if (options.branch.serve) RETURN_IF_ERROR(CheckCanServe(launcher, options));
  if (has_target) RETURN_IF_ERROR(ChooseState(launcher, options, typed_us, request.clone));
  if (options.dry_run) return ShowClonePlan(session, launcher, options, request);
  std::optional<AccessWatch> watch;
  if (request.reset) watch.emplace(launcher, options.name);
  for (int attempt = 1;; ++attempt) {
    absl::Status made = MakeBranch(session, launcher, options, request);
    if (made.ok() && watch) watch->ReportReset(session);
    if (!absl::IsAborted(made) || attempt == kAttempts) return made;
    session.Take();
  }
}

}  // namespace

void AddClone(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand(
      "clone", "Create a copy-on-write clone of a volume, now or at an earlier time");
  auto options = std::make_shared<CloneOptions>();
  verb->add_option("VOLUME", options->volume, "Source volume")->required();
  verb->add_option("NEW", options->name, "Name of the clone");
  AddTimeOption(*verb, options->at,
                "An LSN, a timestamp (2026-01-31T12:00:00Z), a relative time (-5m) or a snapshot; "
                "default: now");
  verb->add_flag("--dry-run", options->dry_run,
                 "Check the name and the time, and show every effect; change nothing");
  AddBranchFlags(*verb, options->branch);
  verb->add_flag(
          "--replace", options->replace,
          "NEW exists, and gets the data of VOLUME; it keeps its address and options, and its "
          "own data as a snapshot")
      ->excludes("--branch", "--if-missing", "--reset", "--expire", "--init-sql", "--serve",
                 "--max-size");
  AddGuardFlags(*verb, {servers::Guard::kReaders}, options->branch.overrides);
  verb->callback([&session, options] {
    if (options->name.empty() && options->branch.git_name.empty()) throw CLI::RequiredError("NEW");
    session.run = [&session, options] { return RunClone(session, *options); };
  });
}

}  // namespace hexad::cli
