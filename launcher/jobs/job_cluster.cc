#include "launcher/jobs/job_cluster.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/io/clocks.h"
#include "control/volume_policy.h"
#include "launcher/jobs/host_files.h"
#include "launcher/machine/directory_identity.h"
#include "launcher/machine/runner_name.h"
#include "launcher/starter.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "replication/follow/grpc/grpc_site.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;
using control::JobId;
using control::JobPhase;
using control::JobReport;
using control::JobSpec;
using control::JobStatus;

constexpr Duration kSiteTimeout = Duration::Seconds(5);
constexpr process::Millis kJobLookEvery{50};
constexpr process::Millis kTakeoverTimeout{20'000};
constexpr process::Millis kFirstReportsTimeout{5'000};
// After one host has said that it lacks a job's files, another that has them takes over sooner.
constexpr process::Millis kOtherHostsTimeout{3'000};

bool Exists(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

// The name of the directory or file, or of its parent if that says more.
std::string LabelOf(const fs::path& path) {
  const bool is_default =
      path.filename() == process::kDefaultFolder || path.filename() == "topology.toml";
  std::string label =
      absl::AsciiStrToLower((is_default ? path.parent_path() : path).stem().string());
  std::ranges::replace_if(
      label, [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '_'; }, '-');
  label = label.substr(std::min(label.find_first_not_of("-_"), label.size()), 40);
  return label.empty() ? "peer" : label;
}

// The dot keeps them apart from the volumes' own directories there.
std::string SavedCredentialsPath(const ClusterDir& dir, const std::string& volume) {
  return absl::StrCat(dir.secrets_folder(), "/", volume, ".s3");
}
std::string SavedKeyPath(const ClusterDir& dir, const std::string& volume) {
  return absl::StrCat(dir.secrets_folder(), "/", volume, ".key");
}

absl::Status KeepSecrets(const ClusterDir& dir, JobSpec& spec) {
  auto* backup = std::get_if<control::BackupSpec>(&spec.work);
  if (backup == nullptr) return absl::OkStatus();
  if (mkdir(dir.secrets_folder().c_str(), 0700) != 0 && errno != EEXIST) {
    return absl::ErrnoToStatus(errno, "cannot create " + dir.secrets_folder());
  }
  ASSIGN_OR_RETURN(auto saved,
                   backup::SaveSecrets(backup->location, SavedCredentialsPath(dir, spec.volume),
                                       SavedKeyPath(dir, spec.volume)));
  backup->location = std::move(saved);
  return absl::OkStatus();
}

bool IsHeld(const JobReport& report) {
  return report.phase != JobPhase::kUnable && report.phase != JobPhase::kStopped;
}

bool MayHaveExpiringBranches(const control::Cluster& cluster) {
  const auto engine = cluster.ConnectEngine();
  const auto volumes = engine.ok() ? (*engine)->List() : engine.status();
  return !volumes.ok() ||
         std::ranges::any_of(*volumes, [](const auto& one) { return one.policy.expire_ms > 0; });
}

}  // namespace

JobCluster::JobCluster(std::optional<ClusterDir> dir, control::Cluster cluster, control::Peer peer,
                       control::JobRegisters registers, LauncherOptions options)
    : dir_(std::move(dir)),
      cluster_(std::move(cluster)),
      peer_(std::move(peer)),
      registers_(std::move(registers)),
      options_(std::move(options)) {}

absl::StatusOr<JobCluster> JobCluster::Open(const std::string& path, const std::string& tls_dir,
                                            LauncherOptions options) {
  std::error_code error;
  fs::path whole = fs::weakly_canonical(fs::absolute(path, error), error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot resolve " + path);
  control::Peer peer{.tls_dir = tls_dir.empty() ? "" : fs::absolute(tls_dir, error).string()};
  std::string shown = path;
  // Only its directory knows whether a local cluster's addresses are its own.
  if (whole.filename() == "topology.toml" && Exists(whole.parent_path() / "cluster.json") &&
      tls_dir.empty()) {
    shown = whole = whole.parent_path();
  }
  if (Exists(whole / "tls.crt") && Exists(whole / "topology.toml")) {
    peer.tls_dir = whole;
    shown = whole /= "topology.toml";
  }
  peer.path = whole;
  peer.label = LabelOf(whole);

  std::optional<ClusterDir> dir;
  if (!fs::is_regular_file(whole, error)) {
    ASSIGN_OR_RETURN(auto opened, ClusterDir::Open(shown));
    RETURN_IF_ERROR(opened.CheckNotRecovering());
    dir = std::move(opened);
    peer.tls_dir = dir->tls_dir().empty() ? "" : peer.path + "/admin";
  }
  ASSIGN_OR_RETURN(
      auto cluster,
      dir ? absl::StatusOr<control::Cluster>(LocalCluster(*dir, options).cluster())
          : control::Cluster::Open(shown, {options.say, options.interrupted}, peer.tls_dir));
  auto nodes = cluster.ConnectNodes();
  // The suggested command is for the cluster of --dir, which may be another one.
  if (absl::IsUnavailable(nodes.status())) {
    const process::Problem story = process::ProblemOf(nodes.status());
    const bool is_named = story.why.empty();
    return process::Failed(absl::StatusCode::kUnavailable,
                           {is_named ? story.what : "cannot reach the storage nodes of " + shown,
                            story.why, dir ? process::Command({"up", "--dir", shown}) : ""});
  }
  if (!nodes.ok()) return nodes.status();
  return JobCluster(std::move(dir), std::move(cluster), std::move(peer),
                    control::JobRegisters(*std::move(nodes)), std::move(options));
}

absl::StatusOr<JobCluster> JobCluster::Open(const control::Peer& peer, LauncherOptions options) {
  auto opened = Open(peer.path, peer.tls_dir, std::move(options));
  if (opened.ok()) opened->peer_.label = peer.label;
  return opened;
}

absl::StatusOr<std::unique_ptr<follow::Site>> JobCluster::ConnectSite(std::stop_token stop) const {
  return follow::ConnectSite(cluster_.spec().topology, kSiteTimeout, std::move(stop));
}

absl::Status JobCluster::CheckOwn(const JobSpec& spec) const {
  const auto is_copy = dir_ ? IsJobOfAnotherDirectory(*dir_, spec) : false;
  if (!is_copy.ok() || !*is_copy) return is_copy.status();
  std::vector<std::string> stop = spec.id().StopWords();
  stop.insert(stop.end(), {"--dir", dir_->shown()});
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("the ", spec.id().text(), " belongs to another directory"),
       absl::StrCat(dir_->shown(), " is a copy, and must not touch the original's ",
                    spec.backup() != nullptr ? "series" : "peers"),
       "remove the job from the copy: " + process::Command(stop)});
}

absl::StatusOr<JobSpec> JobCluster::Read(const JobId& id) const {
  auto spec = registers_.Read(id);
  if (!spec.ok()) return spec;
  RETURN_IF_ERROR(CheckOwn(*spec));
  return spec;
}

absl::StatusOr<JobSpec> JobCluster::Register(JobSpec spec) const {
  RETURN_IF_ERROR(CheckOwn(spec));
  if (is_local()) {
    ASSIGN_OR_RETURN(auto home, IdentityOfDirectory(dir_->folder()));
    spec.home = std::move(home);
    RETURN_IF_ERROR(MakeRunnerFolder(*dir_));
  }
  if (dir_) {
    RETURN_IF_ERROR(KeepSecrets(*dir_, spec));
  }
  ASSIGN_OR_RETURN(spec, registers_.Write(std::move(spec)));
  ASSIGN_OR_RETURN(const auto volume, control::FindVolume(cluster_, spec.volume));
  RETURN_IF_ERROR(control::RecordVolumeUse(cluster_, volume));
  return spec;
}

absl::Status JobCluster::NotRunning(const JobStatus& job) const {
  const JobReport* report = job.CurrentReport(compute::WallClockNow());
  const bool is_unable = report != nullptr && report->phase == JobPhase::kUnable;
  const std::string what = absl::StrCat("the ", job.id.text(), " is registered, but does not run");
  if (is_local()) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {what, is_unable ? process::ProblemOf(absl::UnknownError(report->error)).what : "",
         process::Command({"logs", kRunner, "--dir", dir_->shown()})});
  }
  std::vector<std::string> hosts;
  if (dir_) {
    for (const HostRecord& host : dir_->record().deployment.hosts) hosts.push_back(host.name);
  }
  if (hosts.empty()) hosts.emplace_back("HOST");
  std::vector<std::string> steps = CopyCommands(*job.spec, hosts);
  for (size_t i = 0; i < hosts.size() && !is_unable && !process::PodOf(hosts[i]); ++i) {
    steps.push_back(absl::StrCat("ssh ", process::Quoted("root@" + hosts[i]),
                                 " systemctl enable --now hexad-runner"));
  }
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {what,
       is_unable ? absl::StrCat(report->runner, ": ", report->error) : "no runner has taken it",
       "it starts by itself once a host has its files:\n    " + absl::StrJoin(steps, "\n    ")});
}

absl::Status JobCluster::EnsureRunner() const {
  if (!is_local()) return absl::OkStatus();
  RETURN_IF_ERROR(MakeRunnerFolder(*dir_));
  return StartRunner(LocalCluster(*dir_, options_));
}

absl::Status JobCluster::EnsureRunning(const JobId& id) const {
  RETURN_IF_ERROR(EnsureRunner());
  const process::Wait wait{"a runner to take the " + id.text(), 2 * kTakeoverTimeout,
                           process::Command({"doctor"}), options_.interrupted};
  return Await(id, wait, [](const JobReport&) { return true; }).status();
}

absl::StatusOr<JobReport> JobCluster::Await(const JobId& id, const process::Wait& wait,
                                            const ReportTest& done) const {
  using Clock = std::chrono::steady_clock;
  JobReport result;
  auto give_up_at = Clock::now() + kTakeoverTimeout;
  const auto look = [&]() -> absl::StatusOr<bool> {
    const auto job = registers_.Look(id);
    if (!job.ok())
      return absl::IsUnavailable(job.status()) ? absl::StatusOr<bool>(false) : job.status();
    if (!job->spec.ok()) return job->spec.status();
    const JobReport* report = job->CurrentReport(compute::WallClockNow());
    if (report == nullptr || !IsHeld(*report)) {
      if (report != nullptr && report->phase == JobPhase::kUnable) {
        give_up_at = std::min(give_up_at, Clock::now() + kOtherHostsTimeout);
      }
      return Clock::now() < give_up_at ? absl::StatusOr<bool>(false) : NotRunning(*job);
    }
    if (report->phase == JobPhase::kEnded) {
      return process::Failed(absl::StatusCode::kNotFound,
                             {absl::StrCat("the ", id.text(), " has ended"), report->error, ""});
    }
    give_up_at = Clock::now() + kTakeoverTimeout;
    result = *report;
    return done(result);
  };
  absl::Status waited = process::WaitUntil(wait, [&] {
    absl::StatusOr<bool> is_done = look();
    if (is_done.ok() && !*is_done) std::this_thread::sleep_for(kJobLookEvery);
    return is_done;
  });
  if (!waited.ok()) return waited;
  return result;
}

absl::Status JobCluster::Stop(const JobId& id, std::optional<TimelineId> timeline) const {
  absl::Status known = registers_.Read(id).status();
  if (!known.ok() && !absl::IsDataLoss(known)) return known;
  absl::Status status = registers_.Remove(id, timeline);
  if (!status.ok()) return status;
  const process::Wait wait{absl::StrCat("the ", id.text(), " to stop"), 2 * kTakeoverTimeout,
                           process::Command({"doctor"}), options_.interrupted};
  status = process::WaitUntil(wait, [&]() -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(const auto job, registers_.Look(id));
    if (!job.report.has_value() || job.spec.ok()) return true;  // or it was started again
    const JobReport& report = *job.report;
    const bool is_dead = is_local() && report.runner == control::kLocalRunner &&
                         dir_->StateOf(kRunner) == ProcessState::kDown;
    if (!is_dead && IsHeld(report) && report.IsFresh(compute::WallClockNow())) {
      std::this_thread::sleep_for(kJobLookEvery);
      return false;
    }
    absl::Status removed =
        registers_.Report(id, std::nullopt, [&](const auto& current) { return current == report; });
    if (removed.ok() || absl::IsAborted(removed)) return removed.ok();
    return removed;
  });
  return status;
}

absl::Status JobCluster::ForgetCredentials(const JobId& id) const {
  if (!dir_ || id.kind != control::JobKind::kBackup) return absl::OkStatus();
  return ForgetBackupCredentials(*dir_, id.volume);
}

absl::Status ForgetBackupCredentials(const ClusterDir& dir, const std::string& volume) {
  absl::Status status;
  for (const auto& path : {SavedCredentialsPath(dir, volume), SavedKeyPath(dir, volume)}) {
    std::error_code error;
    fs::remove(path, error);
    status.Update(absl::ErrnoToStatus(error.value(), "cannot delete " + path));
  }
  return status;
}

absl::StatusOr<bool> IsJobOfAnotherDirectory(const ClusterDir& dir, const JobSpec& spec) {
  if (dir.record().on_hosts() || spec.home.empty()) return false;
  ASSIGN_OR_RETURN(const std::string home, IdentityOfDirectory(dir.folder()));
  return home != spec.home;
}

absl::Status StartRunnerIfNeeded(Launcher& local) {
  if (!Exists(RunnerFolder(local.dir().folder())) || local.StateOf(kRunner) == ProcessState::kUp) {
    return absl::OkStatus();
  }
  const auto nodes = local.cluster().ConnectNodes();
  const auto list = [&nodes] {
    return nodes.ok() ? control::JobRegisters(*nodes).List() : nodes.status();
  };
  auto jobs = list();
  if (jobs.ok() && jobs->empty() && !MayHaveExpiringBranches(local.cluster()))
    return absl::OkStatus();
  // Without a quorum nobody can tell, and the runner waits for one.
  if (absl::Status started = local.Start({kRunner}); !started.ok() || !jobs.ok()) return started;
  const auto is_reported = [](const JobStatus& job) {
    const JobReport* report = job.CurrentReport(compute::WallClockNow());
    return !job.spec.ok() || (report != nullptr && report->phase != JobPhase::kStopped);
  };
  const auto all_reported = [&]() -> absl::StatusOr<bool> {
    jobs = list();
    return !jobs.ok() || std::ranges::all_of(*jobs, is_reported);
  };
  // The status that follows shows a job that takes longer.
  const absl::Status waited = process::WaitUntil(
      {"the runner", kFirstReportsTimeout, "", local.options().interrupted}, all_reported);
  return absl::IsCancelled(waited) ? waited : absl::OkStatus();
}

}  // namespace hexad::launcher
