#include "launcher/runner/runner.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "control/jobs/job_claim.h"
#include "launcher/machine/runner_name.h"
#include "launcher/runner/branch_reaper.h"
#include "launcher/runner/runner_metrics.h"
#include "launcher/runner/running_job.h"
#include "launcher/server_files.h"
#include "launcher/starter.h"
#include "process/log_rotation.h"
#include "process/machine/file_lock.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/caller.h"
#include "proto/tls/program_tls.h"

namespace hexad::launcher {
namespace {

using compute::MonotonicNow;
using control::JobId;
using control::JobPhase;
using control::JobReport;
using control::JobSpec;

constexpr std::chrono::milliseconds kRunnerTick{100};
constexpr Duration kListEvery = Duration::Seconds(1);
constexpr Duration kReconnectEvery = Duration::Seconds(2);

// A registered job, whoever runs it.
struct JobSlot {
  control::JobClaim claim;
  absl::StatusOr<JobSpec> spec = absl::NotFoundError("removed");
  absl::Status usable = {};  // why this runner cannot run it
  std::unique_ptr<RunningJob> job = nullptr;
  std::optional<JobReport> stored = std::nullopt;  // by this runner, which then has the job
  Instant tried_at = {};                           // to store a report
  bool is_lost = false;                            // another runner has taken it from `job`
};

class Runner {
 public:
  // `options.topology` may also be a local cluster's directory.
  Runner(RunnerOptions options, RunnerMetrics& metrics)
      : options_(std::move(options)), metrics_(metrics) {}

  void Run(const std::function<bool()>& should_exit) {
    RunnerLog(absl::StrCat("runner ", options_.name, " started, pid ", getpid()));
    Announce("");
    for (Instant list_at; !should_exit(); std::this_thread::sleep_for(kRunnerTick)) {
      if (MonotonicNow() >= list_at) {
        list_at = MonotonicNow() + Refresh();
        const absl::Status rotated = process::RotateLog(options_.log_file);
        if (!rotated.ok()) RunnerLog(std::string(rotated.message()));
      }
      for (auto& [id, slot] : slots_) Advance(id, slot);
      PublishMetrics();
    }
    StopAll();
    for (auto& [id, slot] : slots_) HandBack(id, slot);
    RunnerLog("runner stopped");
  }

 private:
  // With a volume, `hexad recover` counts it as a writer.
  void Announce(const std::string& volume) const {
    std::string unusable;  // for doctor
    for (const auto& [id, slot] : slots_) {
      if (!slot.usable.ok()) absl::StrAppend(&unusable, id.text(), "\n");
    }
    proto::AnnounceCaller(
        {.kind = kRunnerAlias, .volume = volume, .name = options_.name, .state = unusable});
  }

  // --- the cluster

  // Returns the time until the next call.
  Duration Refresh() {
    absl::Status status = cluster_.has_value() ? List() : absl::UnavailableError("not connected");
    if (!status.ok()) {
      status = Reconnect();
      if (status.ok()) status = List();
    }
    if (status.code() != connection_.code()) {
      RunnerLog(status.ok() ? "connected" : absl::StrCat("waiting: ", status.message()));
    }
    connection_ = status;
    return status.ok() ? kListEvery : kReconnectEvery;
  }

  // Jobs go on through an outage, unless the addresses may now lead to another cluster.
  absl::Status Reconnect() {
    auto opened = JobCluster::Open(options_.topology, options_.tls_dir, {});
    if (cluster_.has_value()) {
      const control::ClusterSpec& known = cluster_->cluster().spec();
      const auto is_down = [this](const topology::TopologyNode& node) {
        return cluster_->cluster().StateOf(node.id.value()) == ProcessState::kDown;
      };
      const bool is_same = opened.ok() ? opened->cluster().spec().id == known.id &&
                                             opened->cluster().spec().topology == known.topology
                                       : !std::ranges::all_of(known.topology.nodes, is_down);
      if (is_same) return opened.status();
      StopAll();
      slots_.clear();
      cluster_.reset();
    }
    if (!opened.ok()) return opened.status();
    cluster_ = *std::move(opened);
    return absl::OkStatus();
  }

  absl::Status List() {
    ASSIGN_OR_RETURN(const auto jobs, cluster_->registers().List());
    for (auto& [id, slot] : slots_) {
      if (std::ranges::count(jobs, id, &control::JobStatus::id) != 0) continue;
      slot.spec = absl::NotFoundError("removed");
      slot.claim.Observe(std::nullopt, MonotonicNow());
    }
    std::erase_if(slots_, [](const auto& entry) {
      const JobSlot& slot = entry.second;
      return absl::IsNotFound(slot.spec.status()) && slot.job == nullptr &&
             !slot.claim.observed().has_value();
    });
    for (const control::JobStatus& job : jobs) {
      JobSlot& slot =
          slots_.try_emplace(job.id, JobSlot{control::JobClaim(options_.name)}).first->second;
      slot.claim.Observe(job.report, MonotonicNow());
      slot.spec = job.spec;
      if (!job.spec.ok()) continue;
      const absl::Status usable = cluster_->is_local()
                                      ? cluster_->CheckOwn(*job.spec)
                                      : CheckHostFiles(*job.spec, options_.files_dir);
      if (!usable.ok() && usable != slot.usable) {
        RunnerLog(absl::StrCat("cannot run the ", job.id.text(), " here: ", usable.message()));
      }
      slot.usable = usable;
    }
    Announce(slots_.empty() ? "" : slots_.begin()->first.volume);
    return absl::OkStatus();
  }

  // --- one job

  void Advance(const JobId& id, JobSlot& slot) {
    if (slot.job != nullptr) {
      const bool is_wanted = slot.spec.ok() && slot.spec->revision == slot.job->revision() &&
                             slot.usable.ok() && !slot.is_lost;
      if (!is_wanted) slot.job->RequestStop();
      slot.job->Poll();
      if (is_wanted) return StoreIfDue(id, slot, slot.job->Report());
      if (!slot.job->HasExited()) return;
      RunnerLog(id.text() + ": stopped");
      if (!slot.is_lost) slot.stored = slot.job->Report();
      slot.job.reset();
    }
    slot.is_lost = false;
    const bool able = slot.spec.ok() && slot.usable.ok();
    if (!slot.claim.IsOpen(able)) {
      slot.stored.reset();
    } else if (!slot.spec.ok()) {
      RemoveReport(id, slot);
    } else {
      Claim(id, slot);
    }
  }

  void Claim(const JobId& id, JobSlot& slot) {
    JobReport first = FirstReport(*slot.spec, slot.stored ? slot.stored : slot.claim.observed());
    first.reported_at = compute::WallClockNow();
    if (!slot.usable.ok()) {
      first.phase = JobPhase::kUnable;
      first.error = std::string(slot.usable.message());
      return StoreIfDue(id, slot, first);
    }
    if (MonotonicNow() - slot.tried_at < kListEvery / 2) return;
    // A job that is ours already needs no write quorum.
    const absl::Status claimed = Store(id, slot, first);
    if (absl::IsAborted(claimed) || (!claimed.ok() && !slot.claim.is_ours())) return;
    RunnerLog(id.text() + ": starting");
    const JobSpec spec =
        cluster_->is_local() ? *slot.spec : WithHostFiles(*slot.spec, options_.files_dir);
    if (spec.backup() != nullptr)
      slot.job = StartBackupJob(*cluster_, spec, first, options_.state_dir);
    if (spec.mirror() != nullptr) slot.job = StartMirrorJob(*cluster_, spec, first);
    if (spec.replication() != nullptr) slot.job = StartReplicationJob(*cluster_, spec, first);
  }

  void StoreIfDue(const JobId& id, JobSlot& slot, const JobReport& report) {
    const Duration interval = slot.stored ? ReportInterval(*slot.stored, report) : kListEvery;
    if (MonotonicNow() - slot.tried_at < interval || !connection_.ok()) return;
    // Any other failure is an outage, in which the report goes stale.
    if (absl::IsAborted(Store(id, slot, report)) && slot.job != nullptr) {
      RunnerLog(id.text() + ": another runner has taken over");
      slot.is_lost = true;
    }
  }

  absl::Status Store(const JobId& id, JobSlot& slot, JobReport report) {
    report.runner = options_.name;
    absl::Status status = cluster_->registers().Report(id, report, [&slot](const auto& current) {
      return slot.claim.MayReplace(current, slot.usable.ok());
    });
    slot.tried_at = MonotonicNow();
    if (status.ok()) slot.stored = std::move(report);
    if (absl::IsAborted(status)) slot.stored.reset();
    return status;
  }

  void RemoveReport(const JobId& id, JobSlot& slot) {
    if (!slot.claim.observed().has_value() || !connection_.ok()) return;
    const absl::Status removed = cluster_->registers().Report(
        id, std::nullopt,
        [&slot](const auto& current) { return slot.claim.MayReplace(current, /*able=*/false); });
    // If the report is still there, the next listing shows it again.
    slot.claim.Observe(std::nullopt, MonotonicNow());
    if (removed.ok()) slot.stored.reset();
  }

  // --- all jobs

  void StopAll() {
    for (bool all_exited = false; !all_exited;) {
      all_exited = true;
      for (auto& [id, slot] : slots_) {
        if (slot.job == nullptr) continue;
        slot.job->RequestStop();
        slot.job->Poll();
        all_exited = all_exited && slot.job->HasExited();
      }
      if (!all_exited) std::this_thread::sleep_for(kRunnerTick / 5);
    }
  }

  // So that another runner takes over at once.
  void HandBack(const JobId& id, JobSlot& slot) {
    if (slot.job == nullptr || slot.is_lost || !connection_.ok()) return;
    if (!slot.spec.ok()) return RemoveReport(id, slot);
    JobReport last = slot.job->Report();
    last.phase = JobPhase::kStopped;
    const absl::Status stored = Store(id, slot, last);
    if (!stored.ok()) RunnerLog(absl::StrCat(id.text(), ": no last report: ", stored.message()));
    if (absl::IsUnavailable(stored)) connection_ = stored;
  }

  void PublishMetrics() {
    RunnerMetrics::Jobs jobs;
    for (const auto& [id, slot] : slots_) {
      if (absl::IsNotFound(slot.spec.status())) continue;
      jobs[id] = slot.job != nullptr ? std::optional(slot.job->Report()) : std::nullopt;
    }
    metrics_.Set(std::move(jobs));
  }

  const RunnerOptions options_;
  RunnerMetrics& metrics_;
  std::optional<JobCluster> cluster_;
  absl::Status connection_;
  std::map<JobId, JobSlot> slots_;
};

absl::Status LockRunner(process::FileLock& lock) {
  const auto locked = lock.TryAcquire();
  if (!locked.ok() || *locked) return locked.status();
  return process::Refused({"another runner is running", "it holds " + lock.path(), ""});
}

}  // namespace

absl::Status RunHostRunner(const RunnerOptions& options, const LauncherOptions& launcher) {
  // This process does not listen.
  RETURN_IF_ERROR(
      proto::tls::StartTls(options.tls_dir, proto::tls::Role::kWriter, "127.0.0.1:0").status());
  if (const auto listed = topology::LoadTopology(options.topology); !listed.ok()) {
    return listed.status();
  }
  if (options.name.empty() || options.name == control::kLocalRunner) {
    return process::WrongUsage({"a runner on a host cannot be called '" + options.name + "'", "",
                                "give --name this host's name"});
  }
  std::error_code error;
  if (std::filesystem::create_directories(options.state_dir, error)) {
    std::filesystem::permissions(options.state_dir, std::filesystem::perms::owner_all, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + options.state_dir);
  process::FileLock lock(options.state_dir + "/runner.lock");
  RunnerMetrics metrics;
  absl::Status status = LockRunner(lock);
  if (status.ok()) status = metrics.Serve(options.metrics);
  if (!status.ok()) return status;
  const std::jthread reaper(ReapBranches, options, launcher);
  Runner(options, metrics).Run(launcher.interrupted);
  return status;
}

absl::Status RunLocalRunner(const LocalCluster& local, bool detached) {
  const ClusterDir& dir = local.dir();
  const RunnerOptions options{.topology = dir.folder(),
                              .name = control::kLocalRunner,
                              .state_dir = RunnerFolder(dir.folder()),
                              .metrics = absl::StrCat("127.0.0.1:", dir.record().port_block),
                              .log_file = dir.log_file(kRunner)};
  process::FileLock lock(options.state_dir + "/runner.lock");
  absl::Status status = MakeRunnerFolder(dir);
  if (status.ok()) status = LockRunner(lock);
  if (!status.ok()) return status;
  const auto self = Inspect(getpid());
  if (!self) return absl::InternalError("cannot read /proc/self");
  if (status = dir.Remember(kRunner, self->identity); !status.ok()) return status;
  RunnerMetrics metrics;
  if (status = metrics.Serve(options.metrics); !status.ok()) {
    RunnerLog(absl::StrCat("serving no metrics: ", status.message()));
  }
  // A command that stopped the runner just now may not have seen this one.
  const std::string marker = RestartMarker(dir, kRunner);
  const std::jthread reaper(ReapBranches, options, local.options());
  Runner(options, metrics).Run([&] {
    return local.options().interrupted() || (detached && access(marker.c_str(), F_OK) != 0);
  });
  return absl::OkStatus();
}

}  // namespace hexad::launcher
