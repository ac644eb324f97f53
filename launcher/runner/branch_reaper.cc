#include "launcher/runner/branch_reaper.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/repair/catalog.h"
#include "compute/repair/drops.h"
#include "compute/repair/survey.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "launcher/runner/running_job.h"
#include "launcher/server_files.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/servers/guard_checks.h"
#include "launcher/servers/leftovers.h"
#include "process/status_macros.h"
#include "process/stop_signal.h"
#include "servers/core/branch_expiry.h"
#include "servers/endpoint/link.h"
#include "servers/reports/server_wait.h"
#include "servers/settings/init_scripts.h"
#include "servers/settings/retired_ports.h"

namespace hexad::launcher {
namespace {

using compute::VolumeEntry;
using servers::BranchExpiry;

// A local server has no lease, so even one that no node hears may have clients.
bool HasLocalClient(const ClusterDir& dir, const std::string& volume) {
  if (dir.StateOf(volume) != ProcessState::kDown) return true;
  const auto server = LoadServer(dir, volume);
  if (!server.ok() || server->spec.stopped) return false;
  const auto report = endpoint::QueryEndpoint(dir.folder(), volume);
  return !report || !report->is_known || report->clients > 0 || report->is_pooling;
}

// Its observations last while the cluster responds.
class BranchReaper {
 public:
  static absl::StatusOr<BranchReaper> Connect(const RunnerOptions& options,
                                              const LauncherOptions& launcher) {
    ASSIGN_OR_RETURN(JobCluster cluster,
                     JobCluster::Open(options.topology, options.tls_dir, launcher));
    BranchReaper reaper(std::move(cluster));
    ASSIGN_OR_RETURN(reaper.engine_, reaper.cluster().ConnectEngine());
    ASSIGN_OR_RETURN(reaper.nodes_, reaper.cluster().ConnectNodes());
    if (reaper.jobs_.is_local()) reaper.local_.emplace(*reaper.jobs_.dir(), launcher);
    return reaper;
  }

  absl::Status Pass() {
    ASSIGN_OR_RETURN(std::vector<VolumeEntry> branches, engine_->List());
    if (!local_) RETURN_IF_ERROR(ForgetOrphanedClones(branches));
    if (local_) std::erase_if(unforgotten_, std::bind_front(RetryForget, std::ref(*local_)));
    std::erase_if(branches, [](const VolumeEntry& one) { return one.policy.expire_ms == 0; });
    std::erase_if(expiries_, [&](const auto& one) {
      return std::ranges::count(branches, one.first, &VolumeEntry::timeline) == 0;
    });
    if (branches.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(FactsByName facts, GatherFacts(branches));
    for (const VolumeEntry& branch : branches) {
      if (cluster().progress().interrupted()) break;
      const BranchExpiry::Verdict verdict = expiries_[branch.timeline].Judge(
          branch.policy, facts[branch.name], compute::WallClockNow().value() / 1'000,
          compute::MonotonicNow());
      absl::Status done;
      if (verdict == BranchExpiry::Verdict::kRecordUse)
        done = control::RecordVolumeUse(cluster(), branch);
      if (verdict == BranchExpiry::Verdict::kDrop) done = Drop(branch);
      if (!done.ok()) RunnerLog(absl::StrCat("expiry of ", branch.name, ": ", done.message()));
    }
    return absl::OkStatus();
  }

 private:
  using FactsByName = std::map<std::string, BranchExpiry::Facts>;

  explicit BranchReaper(JobCluster jobs) : jobs_(std::move(jobs)) {}
  const control::Cluster& cluster() const { return jobs_.cluster(); }

  // All of them are newer than the branches' policies, so the volumes are listed again.
  absl::StatusOr<FactsByName> GatherFacts(const std::vector<VolumeEntry>& branches) {
    FactsByName facts;
    ASSIGN_OR_RETURN(const auto children, control::Children::List(*engine_));
    for (const VolumeEntry& branch : branches)
      facts[branch.name].has_child = children.AnyOf(branch);
    ASSIGN_OR_RETURN(const auto jobs, jobs_.registers().List());
    for (const control::JobStatus& job : jobs) facts[job.id.volume].has_job = true;
    // A candidate runs while its host has a client, even an idle one of the pool.
    ASSIGN_OR_RETURN(const auto callers, servers::ListReporters(cluster()));
    for (const proto::Caller& caller : callers) {
      if (caller.idle_ms < servers::kCandidateSilentAfterMs) facts[caller.volume].has_client = true;
    }
    const compute::ClusterHealth health = AssessHealth(compute::ClusterSurvey(nodes_).Take());
    const servers::VolumeReaders readers =
        servers::VolumeReaders::Find(cluster(), ReadersIn(jobs_.dir()));
    for (const VolumeEntry& branch : branches) {
      facts[branch.name].readers = servers::GuardStateOf(readers.CheckNone(branch));
      facts[branch.name].has_client |=
          !CheckNoWriter(health, branch.timeline, {branch.name, branch.first_pg.pg}).ok() ||
          (local_ && HasLocalClient(local_->dir(), branch.name));
    }
    return facts;
  }

  absl::Status Drop(const VolumeEntry& branch) {
    process::UniqueFd lock;
    if (local_) {
      ASSIGN_OR_RETURN(lock, LockBranch(*local_, branch.name, process::Millis(100)));
    }
    const auto spec = control::ServerRegister(cluster(), branch.name).Read();
    if (absl::IsUnavailable(spec.status())) return spec.status();
    compute::RegisterClient registers(nodes_);
    RETURN_IF_ERROR(
        DropName(registers, branch.name, branch.timeline, nodes_->Random(), branch.policy));
    RunnerLog("volume " + branch.name + " has expired, and is dropped");
    if (local_) {
      absl::Status forgotten = ForgetEarlierServer(*local_, branch.name, AwaitsNothing).status();
      if (!forgotten.ok()) unforgotten_.insert(branch.name);
      return forgotten;
    }
    return spec.ok() && branch.policy.Owns(spec->volume_id) ? Forget(branch.name, *spec)
                                                            : absl::OkStatus();
  }

  // Returns whether that is done. `hexad up` would also do it.
  static bool RetryForget(Launcher& local, const std::string& name) {
    const auto lock = LockBranch(local, name, process::Millis(100));
    return lock.ok() && ForgetEarlierServer(local, name, AwaitsNothing).ok();
  }

  // Unless a new branch of that name has changed the spec.
  absl::Status Forget(const std::string& volume, const control::ServerSpec& spec) const {
    RETURN_IF_ERROR(servers::RetirePorts(cluster(), volume, spec));
    RETURN_IF_ERROR(control::ServerRegister(cluster(), volume).Remove(spec));
    return spec.has_init_sql ? servers::RemoveInitScripts(cluster(), volume, spec.volume_id)
                             : absl::OkStatus();
  }

  // Of a runner that died during a drop. A branch that is being reset is stopped.
  absl::Status ForgetOrphanedClones(const std::vector<VolumeEntry>& volumes) {
    ASSIGN_OR_RETURN(auto specs, control::ListServerSpecs(nodes_, Duration::Seconds(3)));
    for (const VolumeEntry& volume : volumes) specs.erase(volume.name);
    for (const auto& [name, spec] : specs) {
      if (spec.clone_id != 0 && !spec.stopped && absl::IsNotFound(engine_->Find(name).status()))
        RETURN_IF_ERROR(Forget(name, spec));
    }
    return absl::OkStatus();
  }

  JobCluster jobs_;
  std::optional<Launcher> local_;
  std::unique_ptr<compute::Cluster> engine_;
  std::shared_ptr<compute::NodeCalls> nodes_;
  std::map<TimelineId, BranchExpiry> expiries_;
  std::set<std::string> unforgotten_;  // local servers whose volumes have expired
};

}  // namespace

void ReapBranches(const std::stop_token& stop, const RunnerOptions& options,
                  const LauncherOptions& launcher) {
  constexpr std::chrono::seconds kInterval{5};
  process::StopSignal stopped;
  const std::stop_callback raise(stop, [&stopped] { stopped.Raise(); });
  LauncherOptions own = launcher;
  own.say = RunnerLog;
  own.interrupted = [&stop] { return stop.stop_requested(); };
  for (absl::Status last; !stopped.Await(kInterval);) {
    auto reaper = BranchReaper::Connect(options, own);
    absl::Status status = reaper.status();
    while (status.ok() && (status = reaper->Pass()).ok()) {
      if (stopped.Await(kInterval)) return;
    }
    if (std::exchange(last, status).code() != status.code())
      RunnerLog("branches do not expire now: " + process::ProblemOf(status).what);
  }
}

}  // namespace hexad::launcher
