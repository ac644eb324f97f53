// hexad kill|pause|resume|restart|wipe TARGET [--dry-run] [--force]: hurts a process, a node or a
// whole AZ, and says beforehand what that costs.
#include <algorithm>
#include <csignal>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/faults/fault_timer.h"
#include "cli/format.h"
#include "cli/guards/guard_flags.h"
#include "cli/guards/wipe_guards.h"
#include "cli/report.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_effects.h"
#include "cli/status/fault_marks.h"
#include "cli/verbs/costs.h"
#include "cli/verbs/repairs.h"
#include "cli/verbs/verbs.h"
#include "launcher/plan.h"
#include "launcher/servers/replicas/local_replicas.h"
#include "launcher/servers/servers.h"
#include "launcher/targets.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using launcher::Action;
using launcher::Plan;

struct FaultOptions {
  std::string target;
  bool dry_run = false;
  bool force = false;
  std::string length;  // --for
};

void PrintPlan(const Plan& plan) {
  for (const launcher::PlannedProcess& process : plan.processes) {
    std::cout << "would " << launcher::NameOf(plan.action) << " " << process.name
              << (process.pid == 0 ? " (down)" : absl::StrCat(" (pid ", process.pid, ")")) << "\n";
  }
  std::cout << InShort(plan).text << "\n";
  PrintCosts(plan.costs, plan.remarks);
}

nlohmann::ordered_json PlanJson(const Plan& plan, bool dry_run) {
  nlohmann::ordered_json processes = nlohmann::ordered_json::array();
  for (const launcher::PlannedProcess& process : plan.processes) {
    processes.push_back({{"name", process.name},
                         {"pid", process.pid == 0 ? nlohmann::ordered_json(nullptr)
                                                  : nlohmann::ordered_json(process.pid)}});
  }
  nlohmann::ordered_json json = {{"action", launcher::NameOf(plan.action)},
                                 {"processes", processes}};
  json["cost"] = ToJson(InShort(plan));
  json.update(CostsJson(plan.costs));
  json["remarks"] = plan.remarks;
  json["dry_run"] = dry_run;
  return json;
}

// A server is stopped as it wants to be, and its volume's mount with it.
absl::Status RestartServer(const Session& session, launcher::Launcher& launcher,
                           const std::string& volume, bool dry_run) {
  const auto spec = launcher::FindServerSpec(launcher, volume);
  if (spec.ok() && spec->shard.exists()) {
    ASSIGN_OR_RETURN(const auto group, launcher::FindGroup(launcher, spec->shard.group));
    if (group) RETURN_IF_ERROR(launcher::CheckGroupComplete(*group));
  }
  if (absl::IsNotFound(spec.status())) {
    return process::WrongUsage(
        {"there is no process or server " + volume, "", process::Command({"status"})});
  }
  RETURN_IF_ERROR(spec.status());
  const nlohmann::ordered_json json{
      {"action", "restart"}, {"volume", volume}, {"dry_run", dry_run}};
  if (dry_run) {
    session.Say(absl::StrCat("would restart ", spec->engine, " on volume ", volume));
    if (session.json) session.Print(json);
    PrintEffects(session, EffectsOfRestart(*spec));
    return absl::OkStatus();
  }
  const AccessWatch watch(launcher, volume);
  const servers::ServerRequest request{.engine = spec->engine, .volume = volume, .restart = true};
  ASSIGN_OR_RETURN(const auto server, launcher::Serve(launcher, request));
  if (!server.summary.empty()) session.Say(server.summary);
  if (session.json) session.Print(json);
  watch.Report(session);
  return absl::OkStatus();
}

// It costs no quorum. Its supervisor restarts it after a kill.
absl::Status RunReplicaFault(const Session& session, launcher::Launcher& launcher, Action action,
                             const launcher::ReplicaId& replica, bool dry_run) {
  const std::string verb = launcher::NameOf(action);
  if (dry_run) {
    session.Say(
        absl::StrCat("would ", verb, " replica ", replica.name(), "; the primary keeps serving"));
  } else if (action == Action::kRestart) {
    if (absl::Status done = launcher::RestartReplica(launcher, replica); !done.ok()) return done;
    session.Say(replica.name() + " restarted");
  } else {
    const int number = action == Action::kKill    ? SIGKILL
                       : action == Action::kPause ? SIGSTOP
                                                  : SIGCONT;
    const auto pid = launcher::SignalReplica(launcher.dir(), replica, number);
    if (!pid.ok()) return pid.status();
    session.Say(absl::StrCat(replica.name(), " ", verb, verb.ends_with('e') ? "d" : "ed", " (pid ",
                             *pid, ")"));
  }
  if (session.json)
    session.Print({{"action", verb}, {"replica", replica.name()}, {"dry_run", dry_run}});
  return absl::OkStatus();
}

// A timer can undo only what `restart` or `resume` can.
absl::Status CheckCanEnd(const launcher::ClusterDir& dir, Action action,
                         const std::string& target) {
  if (launcher::FindReplica(dir, target)) {
    return process::WrongUsage(
        {"--for does not apply to the replica of a database server", "",
         "leave it out; a killed replica restarts by itself, and a paused one with resume"});
  }
  for (const std::string& name :
       launcher::ResolveTarget(dir, target).value_or(launcher::ProcessNames())) {
    const bool is_mount = std::ranges::count(launcher::MountNames(dir), name) != 0;
    if (action != Action::kKill || (!is_mount && name != launcher::kBench)) continue;
    return process::WrongUsage({"--for does not apply to killing " + name,
                                launcher::HasServer(dir, name)
                                    ? "its supervisor restarts it at once"
                                    : "only its own command starts it",
                                process::Command({"pause", name, "--for", "10s"})});
  }
  return absl::OkStatus();
}

absl::Status RunFault(const Session& session, Action action, const FaultOptions& options) {
  ASSIGN_OR_RETURN(const auto length, ParseFaultLength(options.length));
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (length) RETURN_IF_ERROR(CheckCanEnd(launcher->dir(), action, options.target));
  if (const auto replica = launcher::FindReplica(launcher->dir(), options.target)) {
    return RunReplicaFault(session, *launcher, action, *replica, options.dry_run);
  }
  ASSIGN_OR_RETURN(const auto group, launcher::FindGroup(*launcher, options.target));
  if (group && action == Action::kRestart) {
    return ForEachShard(session, *group, [&](const std::string& shard) {
      return RestartServer(session, *launcher, shard, options.dry_run);
    });
  }
  // On hosts, the other targets of a restart have been refused.
  const bool is_server =
      launcher->record().on_hosts() || launcher::HasServer(launcher->dir(), options.target);
  if (action == Action::kRestart && is_server)
    return RestartServer(session, *launcher, options.target, options.dry_run);
  auto lock = launcher->Lock();
  if (!lock.ok()) return lock.status();
  const auto plan = launcher::MakePlan(*launcher, action, options.target, CatchUpTimeout(options));
  if (!plan.ok()) return plan.status();
  if (options.dry_run) {
    if (session.json) {
      session.Print(PlanJson(*plan, true));
    } else {
      PrintPlan(*plan);
    }
    return absl::OkStatus();
  }
  if (absl::Status allowed = launcher::CheckAllowed(*plan, options.force); !allowed.ok()) {
    return allowed;
  }
  launcher::FaultEntry fault =
      FaultNow(session, launcher::NameOf(action), options.target,
               action == Action::kRestart ? plan->Running() : plan->Names());
  if (length) RETURN_IF_ERROR(StartFaultTimer(*launcher, fault, *length));
  absl::Status done = launcher::Execute(*launcher, *plan);
  if (done.ok() && action == Action::kRestart) done = launcher::StartSupervisors(*launcher);
  NoteFaults(session, *launcher, fault);
  if (!done.ok()) return done;
  if (length) {
    session.Say(absl::StrCat(options.target,
                             action == Action::kKill ? " restarts in " : " resumes in ",
                             DurationText(*length)));
  }
  if (session.json) session.Print(PlanJson(*plan, false));
  return absl::OkStatus();
}

// While no node answers, nobody can tell whether other copies exist.
control::RepairCost WipeCost(const absl::StatusOr<control::Repairs>& repairs, const Plan& plan) {
  if (!repairs.ok()) return {.unwise = repairs.status(), .stuck = true};
  return control::CostOfWipe(plan.cluster, plan.Names(), plan.target);
}

absl::Status RunWipe(const Session& session, const std::string& target, const RepairFlags& flags,
                     servers::GuardOverrides overrides) {
  auto cluster = LockCluster(session);
  if (!cluster.ok()) return cluster.status();
  launcher::Launcher& launcher = *cluster->launcher;
  // A wipe cannot be undone, so even a forced one lets the other copies catch up first.
  auto plan = launcher::MakePlan(launcher, Action::kWipe, target,
                                 CatchUpTimeout(flags.dry_run ? flags : RepairFlags()));
  if (!plan.ok()) return plan.status();
  auto repairs = control::Repairs::Connect(launcher.cluster());
  const control::RepairCost cost = WipeCost(repairs, *plan);
  const std::string copying = "its peers copy " + CopyText(cost, launcher.record());
  if (!cost.stuck) plan->remarks.insert(plan->remarks.begin(), copying);
  nlohmann::ordered_json json = PlanJson(*plan, flags.dry_run);
  json.update(RepairJson(cost, launcher.record()));
  if (flags.dry_run) {
    if (session.json) {
      session.Print(json);
    } else {
      PrintPlan(*plan);
      if (launcher::CheckAllowed(*plan, false).ok()) PrintRefusal(cost);
    }
    return absl::OkStatus();
  }
  absl::Status done = cost.Check(flags.force);
  if (done.ok()) done = launcher::CheckAllowed(*plan, flags.force);
  if (done.ok() && cost.stuck) {  // its peers may not have the data
    done = AskWipeGuards(launcher, "wiping " + target + " may destroy volumes",
                         FindGuardedVolumes(launcher), overrides);
  }
  if (!done.ok()) return done;
  const launcher::FaultEntry fault = FaultNow(session, "wipe", target, plan->Names());
  done = launcher::Execute(launcher, *plan);
  NoteFaults(session, launcher, fault);
  if (!done.ok()) return done;
  const InterruptMessage message(cost.stuck ? "interrupted" : repairs->InterruptedText());
  cluster->lock.reset();
  if (session.json) session.Print(json);
  if (!cost.stuck) session.Say(copying);
  if (flags.no_wait || cost.stuck) {
    LeaveRepair(session, launcher, cost);
    return absl::OkStatus();
  }
  return AwaitRepair(
      session, *repairs, control::NodesAreWhole(plan->Names()),
      absl::StrCat("every copy and vote of ", absl::StrJoin(plan->Names(), ", "), " is restored"));
}

void AddWipe(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("wipe", "Kill a node, delete its data and rebuild it from its peers");
  auto target = std::make_shared<std::string>();
  auto flags = std::make_shared<RepairFlags>();
  verb->add_option("TARGET", *target, "Nodes or zones, comma-separated: n3,az:b")->required();
  AddRepairFlags(*verb, *flags,
                 "Proceed even if a volume or the cluster metadata would lose quorum");
  auto overrides = std::make_shared<servers::GuardOverrides>();
  AddGuardFlags(*verb,
                {servers::Guard::kProtection, servers::Guard::kBackup, servers::Guard::kMirror},
                *overrides);
  verb->callback([&session, target, flags, overrides] {
    session.run = [&session, target, flags, overrides] {
      return RunWipe(session, *target, *flags, *overrides);
    };
  });
}

void AddFault(CLI::App& app, Session& session, Action action, const char* description) {
  CLI::App* verb = app.add_subcommand(launcher::NameOf(action), description);
  auto options = std::make_shared<FaultOptions>();
  verb->add_option(
          "TARGET", options->target,
          "Processes, zones or a server's volume, comma-separated: n3,az:b,compute,standby-1,shop")
      ->required();
  if (action == Action::kKill || action == Action::kPause) AddForOption(*verb, options->length);
  verb->add_flag("--dry-run", options->dry_run,
                 "Show the plan and its effect on quorums; change nothing");
  verb->add_flag("--force", options->force, "Proceed even if a volume would lose quorum");
  verb->callback([&session, action, options] {
    session.run = [&session, action, options] { return RunFault(session, action, *options); };
  });
}

}  // namespace

void AddFaults(CLI::App& app, Session& session) {
  AddFault(app, session, Action::kKill, "Kill a process, or every node in a zone (SIGKILL)");
  AddFault(app, session, Action::kPause,
           "Freeze a process or zone, leaving its connections open (SIGSTOP)");
  AddFault(app, session, Action::kResume, "Resume a paused process or zone (SIGCONT)");
  AddFault(app, session, Action::kRestart, "Restart a process or zone, or start it if it is down");
  AddWipe(app, session);
}

}  // namespace hexad::cli
