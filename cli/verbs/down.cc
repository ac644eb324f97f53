// hexad down [--wipe] [--dry-run]: stops everything that this folder started; --wipe also deletes
// the data.
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/faults/end_fault.h"
#include "cli/format.h"
#include "cli/guards/guard_flags.h"
#include "cli/guards/wipe_guards.h"
#include "cli/status/fault_marks.h"
#include "cli/verbs/verbs.h"
#include "control/admin_client.h"
#include "launcher/faults.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/servers/servers.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// Writers first, so that no commit is cut off by its nodes going away; before them the faults, so
// that nobody says goodbye over a link that is cut.
absl::Status StopWriters(launcher::Launcher& launcher) {
  if (absl::Status healed = launcher::HealFaults(launcher); !healed.ok()) return healed;
  // If that fails, the steps below stop the same processes less gently.
  if (absl::Status stopped = launcher::StopServers(launcher); !stopped.ok()) {
    if (absl::IsCancelled(stopped)) return stopped;
    launcher.options().say(std::string(stopped.message()));
  }
  if (absl::Status stopped = launcher.Stop(launcher::SupervisorNames(launcher.dir()));
      !stopped.ok())
    return stopped;
  // A mount that lost something was killed nevertheless; the others end as well.
  const absl::Status unmounted = launcher::StopMounts(launcher);
  if (!unmounted.ok() && !absl::IsDataLoss(unmounted)) return unmounted;
  if (!unmounted.ok()) launcher.options().say(std::string(unmounted.message()));
  // A standby would take over from a writer that stops before it.
  launcher::ProcessNames standbys;
  const std::string writer = launcher.client().Writer().id;
  for (const launcher::ComputeRecord& compute : launcher.record().Computes()) {
    if (compute.id != writer) standbys.push_back(compute.id);
  }
  if (absl::Status stopped = launcher.Stop(standbys); !stopped.ok()) return stopped;
  launcher::ProcessNames writers = launcher::AllProcesses(launcher.record());
  std::erase_if(writers,
                [&](const auto& name) { return launcher.record().FindNode(name) != nullptr; });
  return launcher.Stop(writers);
}

launcher::ProcessNames StorageNodesOf(const launcher::Launcher& launcher) {
  launcher::ProcessNames nodes;
  for (const launcher::NodeRecord& node : launcher.record().nodes) nodes.push_back(node.id);
  return nodes;
}

absl::Status StopStorage(launcher::Launcher& launcher) {
  // A backup stores the writers' last commits.
  RETURN_IF_ERROR(launcher.Stop({launcher::kRunner}));
  RETURN_IF_ERROR(launcher.Stop(StorageNodesOf(launcher)));
  RETURN_IF_ERROR(launcher.Stop({launcher::kRelay}));
  return launcher.StopStrays();
}

// It starts what backups and mirrors need to catch up and to be checked.
// REQUIRES: the writers are stopped.
absl::Status CheckMayWipe(launcher::Launcher& launcher, servers::GuardOverrides overrides) {
  auto guarded = AskNodesForGuards(launcher);
  const bool has_quorum = guarded.ok();
  if (!has_quorum) {
    RETURN_IF_ERROR(StopStorage(launcher));
    guarded = ReadGuardsFromDisks(launcher);
  }
  const bool has_backups = guarded.ok() && !guarded->backed_up.empty() && !overrides.backup;
  if (has_backups || (guarded.ok() && !guarded->mirrored.empty() && !overrides.mirror)) {
    launcher.options().say(std::string("checking that the ") +
                           (has_backups ? "backups" : "mirrors") + " have the last commits");
    absl::Status started =
        has_quorum ? absl::OkStatus() : launcher.StartEach(StorageNodesOf(launcher));
    if (started.ok() && has_backups) started = launcher.StartEach({launcher::kRunner});
    if (absl::IsCancelled(started)) return started;
    if (!started.ok()) launcher.options().say(std::string(started.message()));
  }
  return AskWipeGuards(launcher, "the cluster is stopped, but not wiped", guarded, overrides);
}

struct DownOptions {
  bool wipe = false;
  bool dry_run = false;
  servers::GuardOverrides overrides;
};

void ShowPlan(const Session& session, const launcher::Launcher& launcher, bool wipe) {
  launcher::ProcessNames names = launcher::MountNames(launcher.dir());
  for (const std::string& name : launcher::AllProcesses(launcher.record())) names.push_back(name);
  for (const std::string& name : launcher::SupervisorNames(launcher.dir())) names.push_back(name);
  names.insert(names.end(), {launcher::kEndpoint, launcher::kRunner, launcher::kRelay});
  nlohmann::ordered_json would_stop = nlohmann::ordered_json::array();
  for (const std::string& name : names) {
    if (launcher.StateOf(name) == launcher::ProcessState::kDown) continue;
    would_stop.push_back(name);
    session.Say(
        absl::StrCat("would stop ", name, " (pid ", launcher.dir().Remembered(name)->pid, ")"));
  }
  for (const launcher::FolderProcess& stray : launcher.dir().Strays()) {
    would_stop.push_back(stray.name);
    session.Say(absl::StrCat("would stop pid ", stray.identity.pid,
                             ", which runs in this directory as '", stray.name, "'"));
  }
  if (would_stop.empty()) session.Say("nothing is running");
  if (wipe) session.Say(absl::StrCat("would delete ", session.dir, ": data, logs and ports"));
  if (session.json) {
    session.Print({{"would_stop", would_stop}, {"would_wipe", wipe}, {"dry_run", true}});
  }
}

absl::Status RunDown(const Session& session, const DownOptions& options) {
  const bool is_guarded =
      options.wipe && !(options.overrides.protection && options.overrides.backup);
  auto launcher = session.OpenCluster();
  if (absl::IsNotFound(launcher.status())) {
    session.Say(absl::StrCat("no cluster in ", session.dir, ": nothing to do"));
    if (session.json) session.Print({{"stopped", 0}, {"wiped", false}});
    return absl::OkStatus();
  }
  if (!launcher.ok()) return launcher.status();
  auto lock = launcher->Lock();
  if (!lock.ok()) return lock.status();
  if (options.dry_run) {
    ShowPlan(session, *launcher, options.wipe);
    if (is_guarded) {
      WarnOfRefusal(AskWipeGuards(*launcher, "cannot wipe the cluster",
                                  FindGuardedVolumes(*launcher), options.overrides,
                                  /*dry_run=*/true));
    }
    return absl::OkStatus();
  }

  const size_t running = launcher->InState(launcher::ProcessState::kUp).size() +
                         launcher->InState(launcher::ProcessState::kPaused).size() +
                         launcher->dir().Strays().size();
  if (!options.wipe || is_guarded) {
    // Otherwise a node that stopped on a failing disk would refuse its data at the next start.
    const absl::Status repaired =
        RemoveFaults(*launcher, {.links = {}, .disks = launcher::FaultsOf(launcher->dir()).disks});
    if (!repaired.ok()) session.Say(std::string(repaired.message()));
  }
  RETURN_IF_ERROR(StopWriters(*launcher));
  absl::Status allowed = is_guarded ? CheckMayWipe(*launcher, options.overrides) : absl::OkStatus();
  RETURN_IF_ERROR(StopStorage(*launcher));
  const bool wipe = options.wipe && allowed.ok();
  if (!wipe) NoteDown(session, *launcher);
  if (wipe) {
    if (absl::Status wiped = launcher->dir().Wipe(); !wiped.ok()) return wiped;
    session.Say(absl::StrCat(session.dir, " wiped: data, logs and ports are gone"));
  } else if (!allowed.ok()) {
    session.Say("data and ports are kept.  To start it again: " + process::Command({"up"}));
  } else if (running == 0) {
    session.Say("nothing was running");
  } else {
    session.Say(absl::StrCat("data and ports are kept.  Next: ", process::Command({"up"}), ", or ",
                             process::Command({"down", "--wipe"})));
  }
  if (session.json) session.Print({{"stopped", running}, {"wiped", wipe}});
  return allowed;
}

}  // namespace

void AddDown(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("down", "Stop the cluster; --wipe also deletes its data");
  auto options = std::make_shared<DownOptions>();
  verb->add_flag("--wipe", options->wipe, "Also delete the data, logs and port assignments");
  verb->add_flag("--dry-run", options->dry_run,
                 "Show what would be stopped and deleted; change nothing");
  AddGuardFlags(*verb,
                {servers::Guard::kProtection, servers::Guard::kBackup, servers::Guard::kMirror},
                options->overrides);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunDown(session, *options); };
  });
}

}  // namespace hexad::cli
