#include "launcher/recovery/local_recovery.h"

#include <filesystem>
#include <nlohmann/json.hpp>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "control/admin_client.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "control/recovery/plan_json.h"
#include "control/recovery/recovery.h"
#include "launcher/faults.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/recovery/hosts_guard.h"
#include "launcher/server_files.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kAskCompute{2'000};
constexpr process::Millis kMountStopTimeout{3'000};  // without a quorum it cannot flush

absl::StatusOr<std::optional<control::Plan>> ReadPlanFile(const std::string& file) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return std::optional<control::Plan>();
  const auto text = process::ReadFile(file);
  auto plan = text.ok() ? control::ParsePlan(*text) : text.status();
  if (plan.ok()) return std::optional(*std::move(plan));
  return process::Failed(plan.status().code(),
                         {"cannot read the plan of an unfinished recovery, " + file,
                          std::string(plan.status().message()),
                          "restore that file: only it records how far each volume is complete"});
}

// From here on `up` works again.
absl::Status AdoptNewCluster(Launcher& launcher, const control::Plan& plan) {
  ClusterRecord record = launcher.record();
  record.cluster = plan.to.value();
  record.roster = plan.Roster();
  for (NodeRecord& node : record.nodes)
    node.incarnation = plan.FindNode(NodeId(node.id))->disk.value();
  RETURN_IF_ERROR(launcher.Save(record));
  std::error_code error;
  std::filesystem::rename(launcher.dir().recovery_file(), launcher.dir().rebuilding_file(), error);
  return absl::ErrnoToStatus(error.value(), "cannot rename " + launcher.dir().recovery_file());
}

absl::Status WriteReport(const ClusterDir& dir, const control::Plan& plan,
                         const control::Outcome& outcome) {
  nlohmann::ordered_json report = control::PlanJson(plan);
  report.erase("registers");
  report["ended"] = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone());
  for (nlohmann::ordered_json& volume : report["volumes"]) {
    const auto name = volume["name"].get<std::string>();
    if (outcome.opened_at.contains(name)) volume["opened_at"] = outcome.opened_at.at(name).value();
    if (outcome.troubles.contains(name)) volume["trouble"] = outcome.troubles.at(name);
  }
  absl::Status written = process::WriteFileAtomically(ReportFile(dir, plan), report.dump(1) + "\n");
  if (!written.ok() || outcome.cut_pending) return written;
  std::error_code error;
  std::filesystem::remove(dir.rebuilding_file(), error);
  return absl::ErrnoToStatus(error.value(), "cannot remove " + dir.rebuilding_file());
}

absl::Status NotFinished(const absl::Status& cause) {
  const process::Problem story = process::ProblemOf(cause);
  std::string next = "resume it: " + process::Command({"recover"});
  if (absl::IsCancelled(cause))
    return absl::CancelledError("the recovery is not finished; " + next);
  if (absl::IsResourceExhausted(cause)) {
    next = absl::StrCat("repair the node, or add a spare: ",
                        process::Command({"node", "add", "ID", "--az", "AZ"}), "; then ", next);
  }
  return process::Failed(
      cause.code(), {"the recovery is not finished",
                     absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why), next});
}

// Of two writers of a volume, the newer one counts.
void AddPosition(const v1::VolumeState& volume, control::WriterPositions& writers) {
  control::WriterPosition position{{volume.epoch_number(), volume.epoch_claimant()},
                                   Lsn(volume.vdl())};
  for (const v1::PgState& pg : volume.pgs()) position.pgcls[PgId(pg.pg())] = Lsn(pg.pgcl());
  control::WriterPosition& known = writers[TimelineId(volume.timeline())];
  if (std::tie(known.epoch, known.vdl) <= std::tie(position.epoch, position.vdl)) known = position;
}

control::WriterPositions AskMounts(const control::Cluster& cluster) {
  control::WriterPositions writers;
  const auto callers = control::ListCallers(cluster, kAskCompute);
  if (!callers.ok()) {
    cluster.progress().say("no node responds, so the VDLs of mounts are not checked");
    return writers;
  }
  for (const control::MountReport& mount :
       control::DescribeMounts(cluster, *callers, kAskCompute)) {
    if (mount.unresponsive) {
      cluster.progress().say(absl::StrCat("the mount of ", mount.caller.volume,
                                          " does not respond, so its VDL is not checked"));
    } else if (mount.description.ok() && mount.description->has_volume()) {
      AddPosition(mount.description->volume(), writers);
    }
  }
  return writers;
}

}  // namespace

absl::Status StopWriters(Launcher& launcher) {
  if (launcher.record().on_hosts()) return CheckHostWritersStopped(launcher);
  RETURN_IF_ERROR(HealFaults(launcher));
  ProcessNames restarted = SupervisorNames(launcher.dir());
  restarted.emplace_back(kRunner);
  restarted.insert(restarted.begin(), kEndpoint);  // first, because it starts supervisors
  for (const std::string& name : restarted) {
    absl::Status killed = DisableRestart(launcher.dir(), name);
    if (killed.ok()) killed = launcher.Kill({name});
    if (!killed.ok() && !absl::IsNotFound(killed)) return killed;
  }
  for (const Mount& mount : MountsOf(launcher.dir())) {
    absl::Status stopped = StopMount(launcher, mount, kMountStopTimeout);
    if (!stopped.ok() && !absl::IsDataLoss(stopped)) return stopped;
    if (!stopped.ok()) launcher.options().say(std::string(stopped.message()));
  }
  ProcessNames writers = AllProcesses(launcher.record());
  std::erase_if(writers, [&](const std::string& name) {
    return launcher.record().FindNode(name) != nullptr ||
           launcher.StateOf(name) == ProcessState::kDown;
  });
  RETURN_IF_ERROR(launcher.Kill(writers));
  return launcher.StopStrays();
}

std::string ReportFile(const ClusterDir& dir, const control::Plan& plan) {
  return absl::StrCat(dir.recovery_folder(), "/report-",
                      absl::Hex(plan.to.value(), absl::kZeroPad16), ".json");
}

absl::StatusOr<StoredPlans> ReadStoredPlans(const ClusterDir& dir) {
  ASSIGN_OR_RETURN(auto unfinished, ReadPlanFile(dir.recovery_file()));
  if (unfinished.has_value()) return StoredPlans{std::move(unfinished), std::nullopt};
  ASSIGN_OR_RETURN(auto rebuilding, ReadPlanFile(dir.rebuilding_file()));
  return StoredPlans{std::nullopt, std::move(rebuilding)};
}

control::WriterPositions AskWriters(Launcher& launcher) {
  control::WriterPositions writers = AskMounts(launcher.cluster());
  if (launcher.WriterState() != ProcessState::kUp) return writers;
  const auto compute = launcher.client().DescribeCompute(kAskCompute);
  if (!compute.ok()) {
    launcher.options().say("the compute does not respond, so its VDL is not checked");
    return writers;
  }
  for (const v1::VolumeState& volume : compute->volumes()) AddPosition(volume, writers);
  return writers;
}

absl::StatusOr<control::Plan> PlanRecovery(Launcher& launcher,
                                           const control::WriterPositions& writers,
                                           const std::optional<control::Plan>& unfinished) {
  ASSIGN_OR_RETURN(auto host, LocalHost::Create(launcher));
  auto plan = control::PlanRecovery(host, writers, unfinished);
  if (plan.ok()) return plan;
  return process::Failed(plan.status().code(),
                         {"cannot find out what the disks hold",
                          std::string(plan.status().message()), process::Command({"recover"})});
}

absl::StatusOr<bool> CanResume(Launcher& launcher, const control::Plan& plan) {
  ASSIGN_OR_RETURN(auto host, LocalHost::Create(launcher));
  const absl::Status same = control::CheckResumable(host, plan);
  if (!same.ok()) host.Say(absl::StrCat(same.message(), ": a new plan is needed"));
  return same.ok();
}

absl::Status StartPlannedNodes(Launcher& launcher, const control::Plan& plan) {
  auto host = LocalHost::Create(launcher);
  return host.ok() ? host->Start(control::NodesInUse(plan)) : host.status();
}

absl::StatusOr<control::Plan> BeginRecovery(Launcher& launcher, const control::Plan& agreed,
                                            const control::WriterPositions& writers,
                                            const std::optional<control::Plan>& unfinished) {
  ASSIGN_OR_RETURN(auto host, LocalHost::Create(launcher));
  RETURN_IF_ERROR(StopWriters(launcher));
  auto plan = PlanRecovery(launcher, writers, unfinished);
  if (!plan.ok()) return plan;
  if (control::IsWorse(*plan, agreed)) {
    return process::Refused({"the cluster has changed since the plan was shown",
                             "writers were stopped, and no disk was changed",
                             process::Command({"recover"})});
  }
  if (launcher.record().on_hosts()) {
    RETURN_IF_ERROR(CheckHostNodesRun(*plan));
  }
  RETURN_IF_ERROR(host.Store(*plan));
  return plan;
}

absl::StatusOr<control::Plan> ReconfigureCluster(Launcher& launcher, control::Plan plan,
                                                 const ShowProgress& progress) {
  auto host = LocalHost::Create(launcher, progress);
  absl::Status done = host.ok() ? StopWriters(launcher) : host.status();
  if (done.ok()) done = control::Reconfigure(*host, plan);
  if (done.ok()) done = AdoptNewCluster(launcher, plan);
  if (!done.ok()) return NotFinished(done);
  return plan;
}

absl::StatusOr<control::Outcome> FinishRecovery(Launcher& launcher, const control::Plan& plan,
                                                const ShowProgress& progress) {
  auto host = LocalHost::Create(launcher, progress);
  if (!host.ok()) return NotFinished(host.status());
  auto outcome = control::AwaitVolumes(*host, plan);
  const absl::Status done =
      outcome.ok() ? WriteReport(launcher.dir(), plan, *outcome) : outcome.status();
  if (!done.ok()) return NotFinished(done);
  return outcome;
}

}  // namespace hexad::launcher
