#include "launcher/plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/tolerance.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

bool MayActOn(Action action, ProcessState state) {
  switch (action) {
    case Action::kKill:
      return state != ProcessState::kDown;
    case Action::kPause:
      return state == ProcessState::kUp;
    case Action::kResume:
      return state == ProcessState::kPaused;
    case Action::kRestart:
    case Action::kWipe:
      return true;
  }
  return false;
}

absl::Status NothingToDo(const Launcher& launcher, Action action, const std::string& target,
                         const ProcessNames& names) {
  const auto state = launcher.StateOf(names[0]);
  const std::string what = absl::StrCat("nothing to ", NameOf(action), ": ", target,
                                        state == ProcessState::kDown     ? " is down"
                                        : state == ProcessState::kPaused ? " is paused already"
                                                                         : " is running");
  return process::Failed(absl::StatusCode::kNotFound, {what, "", process::Command({"status"})});
}

absl::Status CheckActsOn(const Launcher& launcher, Action action, const std::string& name) {
  if (action == Action::kRestart && name == kBench) {
    return process::WrongUsage({"bench cannot be restarted with this command", "",
                                absl::StrCat(process::Command({"kill", "bench"}), " && ",
                                             process::Command({"bench", "write"}))});
  }
  if (action == Action::kWipe && launcher.record().FindNode(name) == nullptr) {
    return process::WrongUsage(
        {name + " has no data of its own", "", "wipe a node or an AZ: n3, az:b"});
  }
  if (action == Action::kRestart && std::ranges::count(MountNames(launcher.dir()), name) != 0) {
    return process::WrongUsage({name + " is a mount, which cannot be restarted with this command",
                                "",
                                absl::StrCat(process::Command({"umount", name}), " && ",
                                             process::Command({"mount", name, "FOLDER"}))});
  }
  return absl::OkStatus();
}

// Which nodes serve now and would not after (or during) the action.
std::set<std::string> NodesLost(const Launcher& launcher, const Plan& plan) {
  std::set<std::string> lost;
  if (plan.action == Action::kResume) return lost;
  for (const PlannedProcess& process : plan.processes) {
    const bool node = launcher.record().FindNode(process.name) != nullptr;
    const bool serves = process.state == ProcessState::kUp || plan.action == Action::kWipe;
    if (node && serves) lost.insert(process.name);
  }
  return lost;
}

// An AZ holds computes besides its nodes, and the database servers beside those computes.
void AddZoneMates(const ClusterDir& dir, const Plan& plan, ProcessNames& names) {
  if (plan.action == Action::kWipe) return;
  for (const std::string& name : SqlReplicasIn(dir.record(), plan.target)) names.push_back(name);
  for (const std::string& compute : ComputesIn(dir.record(), plan.target)) {
    names.push_back(compute);
    if (plan.action == Action::kRestart) continue;  // no plan restarts a mount
    for (const std::string& name : SupervisorNames(dir, compute)) names.push_back(name);
    for (const Mount& mount : MountsOf(dir)) {
      if (!mount.serves.empty() && ActiveCandidate(dir, mount.name) == compute) {
        names.push_back(mount.name);
      }
    }
  }
}

void AddRemarks(const control::ClusterStatus& cluster, Plan& plan) {
  for (const PlannedProcess& process : plan.processes) {
    if (process.state == ProcessState::kDown) continue;
    for (const control::VolumePicture& volume : cluster.volumes) {
      if (volume.writer != process.name || plan.action == Action::kResume) continue;
      plan.ends_a_writer = true;
      plan.remarks.push_back(absl::StrCat(
          "volume ", volume.name,
          " loses its writer: commits that were not acknowledged become unknown, nothing "
          "acknowledged is lost"));
    }
  }
  const ProcessNames hurt = plan.Names();
  const auto heir =
      std::ranges::find_if(cluster.computes, [&](const control::ComputePicture& compute) {
        return compute.state == control::ComputeState::kStandby &&
               std::ranges::count(hurt, compute.record.id) == 0;
      });
  if (plan.ends_a_writer && heir != cluster.computes.end() &&
      std::ranges::count(hurt, cluster.writer) != 0) {
    plan.remarks.push_back(absl::StrCat(heir->record.id, " takes over from ", cluster.writer));
  }
  for (const control::VolumeCost& cost : plan.costs.volumes) {
    const auto volume =
        std::ranges::find(cluster.volumes, cost.after.volume, &control::VolumePicture::name);
    if (volume == cluster.volumes.end() || volume->writer.empty()) continue;
    const ProcessNames names = plan.Names();
    if (std::ranges::find(names, volume->writer) != names.end()) continue;
    if (cost.after.leased && !cost.after.can_write) {
      plan.remarks.push_back(absl::StrCat(
          volume->server, " on volume ", volume->name,
          " loses its lease: it is killed within 5 s, and restarts when nodes are back"));
      continue;
    }
    plan.remarks.push_back(absl::StrCat(volume->writer, " writes to volume ", volume->name,
                                        cost.after.can_write
                                            ? " and keeps running"
                                            : " and will be cut off: its commits will not become "
                                              "durable until nodes are back"));
  }
}

}  // namespace

const char* NameOf(Action action) {
  switch (action) {
    case Action::kKill:
      return "kill";
    case Action::kPause:
      return "pause";
    case Action::kResume:
      return "resume";
    case Action::kRestart:
      return "restart";
    case Action::kWipe:
      return "wipe";
  }
  return "";
}

ProcessNames Plan::Names() const {
  ProcessNames names;
  for (const PlannedProcess& process : processes) names.push_back(process.name);
  return names;
}

ProcessNames Plan::Running() const {
  ProcessNames names;
  for (const PlannedProcess& process : processes) {
    if (process.state != ProcessState::kDown) names.push_back(process.name);
  }
  return names;
}

bool Costs::BreakAPromise() const {
  return std::ranges::any_of(volumes, [](const control::VolumeCost& cost) {
    return cost.BreaksWrite() || cost.BreaksRead() || cost.BreaksVotes();
  });
}

absl::StatusOr<Plan> MakePlan(Launcher& launcher, Action action, const std::string& target,
                              process::Millis catch_up) {
  ASSIGN_OR_RETURN(auto names, ResolveTarget(launcher.dir(), target));
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckActsOn(launcher, action, name));
  }
  Plan plan{.action = action, .target = target, .processes = {}, .costs = {}, .remarks = {}};
  AddZoneMates(launcher.dir(), plan, names);
  for (const std::string& name : names) {
    if (std::ranges::count(plan.Names(), name) != 0) continue;  // as in az:a,compute
    PlannedProcess process{.name = name, .pid = 0, .state = launcher.StateOf(name)};
    if (!MayActOn(action, process.state)) continue;
    if (process.state != ProcessState::kDown) process.pid = launcher.dir().Remembered(name)->pid;
    plan.processes.push_back(process);
  }
  if (plan.processes.empty()) return NothingToDo(launcher, action, target, names);
  const std::set<std::string> lost = NodesLost(launcher, plan);
  const auto is_safe = [&](const control::ClusterStatus& seen) {
    if (action != Action::kWipe) return !Costs{control::CostOfLosing(seen, lost)}.BreakAPromise();
    return compute::Survives(seen.health, control::NodeIdsOf(lost), compute::Access::kWrite);
  };
  plan.cluster = LookUntil(launcher, is_safe, catch_up);
  const control::ClusterStatus& cluster = plan.cluster;
  plan.costs.volumes = control::CostOfLosing(cluster, lost);
  if (!lost.empty()) plan.costs.known = control::CheckVolumesKnown(cluster);
  AddRemarks(cluster, plan);
  return plan;
}

Costs CostsOfLosing(Launcher& launcher, const ProcessNames& nodes, process::Millis catch_up) {
  const std::set<std::string> lost(nodes.begin(), nodes.end());
  const auto is_safe = [&](const control::ClusterStatus& seen) {
    return !Costs{control::CostOfLosing(seen, lost)}.BreakAPromise();
  };
  const control::ClusterStatus cluster = LookUntil(launcher, is_safe, catch_up);
  return {control::CostOfLosing(cluster, lost), control::CheckVolumesKnown(cluster)};
}

absl::Status CheckAllowed(const Plan& plan, bool force) {
  return CheckCosts({NameOf(plan.action), plan.target}, plan.costs, force);
}

absl::Status CheckCosts(const std::vector<std::string>& command, const Costs& costs, bool force) {
  if (force) return absl::OkStatus();
  if (!costs.known.ok()) return costs.known;
  if (!costs.BreakAPromise()) return absl::OkStatus();
  constexpr size_t kMostListed = 6;
  std::vector<std::string> broken;
  bool unhealthy = false;
  for (const control::VolumeCost& cost : costs.volumes) {
    if (broken.size() >= kMostListed) break;
    const control::VolumeSlack& after = cost.after;
    if (cost.BreaksWrite()) {
      unhealthy = unhealthy || after.quorum_responds;
      broken.push_back(absl::StrCat("volume ", after.volume, " would keep ", after.up, " of ",
                                    after.of, " copies and needs ", after.write_need, " to write"));
    }
    if (cost.BreaksVotes() && !cost.BreaksWrite()) {
      broken.push_back(absl::StrCat("too few voters would remain to look up ", after.volume,
                                    "'s name or decide a repair"));
    }
    if (cost.BreaksRead()) {
      broken.push_back(absl::StrCat("volume ", after.volume, " needs ", after.read_need,
                                    " copies to recover and read"));
    }
  }
  std::vector<std::string> insist = command;
  insist.emplace_back("--force");
  return process::Refused(
      {absl::StrCat(absl::StrJoin(command, " "), " would break a quorum"),
       absl::StrJoin(broken, "; "),
       absl::StrCat(unhealthy ? "see which copies are unhealthy: " + process::Command({"doctor"})
                              : "bring nodes back first: " + process::Command({"up"}),
                    ", or override: ", process::Command(insist))});
}

absl::Status Execute(Launcher& launcher, const Plan& plan) {
  switch (plan.action) {
    case Action::kKill:
      return launcher.Kill(plan.Names());
    case Action::kPause:
      return launcher.Pause(plan.Names());
    case Action::kResume:
      return launcher.Resume(plan.Names());
    case Action::kRestart:
      return launcher.Restart(plan.Names());
    case Action::kWipe:
      return launcher.Wipe(plan.Names());
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
