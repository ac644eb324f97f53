#include "compute/dynamodb/server/job_thread.h"

#include <spdlog/spdlog.h>

#include <condition_variable>
#include <mutex>

#include "compute/dynamodb/api/backups/copied_ttl.h"
#include "compute/dynamodb/api/backups/restore.h"
#include "compute/io/clocks.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kJobInterval = Duration::Millis(500);
constexpr Duration kClosingInterval = Duration::Seconds(5);
constexpr Duration kWarningInterval = Duration::Seconds(60);
constexpr Duration kCleanupInterval = Duration::Seconds(600);
// They are in key order, so they share few pages.
constexpr size_t kRestoredPerStep = 1024;
constexpr size_t kItemsPerStep = 256;
// Trimming is cheap, and must keep up with commits that are full of batches.
constexpr size_t kFreedPerStep = 4096;

Plan PlanStep(const Job& job, size_t limit, bool& had_work) {
  return [&job, limit, &had_work](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(had_work, RunJobStep(store, job, limit));
    return "";
  };
}

}  // namespace

JobThread::JobThread(const VolumeSite::Parts& parts)
    : parts_(parts), thread_([this](const std::stop_token& stop) { Run(stop); }) {}

void JobThread::Run(const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any stopped;
  for (std::unique_lock lock(mutex); !stop.stop_requested();) {
    std::vector<DueJob> jobs = FindDueJobs(stop);
    const Instant end = compute::MonotonicNow() + kJobInterval;
    while (!jobs.empty() && compute::MonotonicNow() < end) {
      std::erase_if(jobs, [&](const DueJob& due) { return stop.stop_requested() || !Step(due); });
    }
    if (compute::MonotonicNow() >= next_closing_) {
      next_closing_ = compute::MonotonicNow() + kClosingInterval;
      const absl::Status closed = parts_.idle_branches.CloseIdle(parts_.volumes, parts_.cluster);
      if (!closed.ok()) spdlog::debug("idle branches stay open for now: {}", closed.ToString());
    }
    parts_.volumes.Tidy();
    stopped.wait_until(lock, stop, compute::SteadyTime(end), [] { return false; });
  }
}

std::vector<JobThread::DueJob> JobThread::FindDueJobs(const std::stop_token& stop) {
  std::vector<DueJob> due;
  const bool cleans_up = compute::MonotonicNow() >= next_cleanup_;
  if (cleans_up) next_cleanup_ = compute::MonotonicNow() + kCleanupInterval;
  for (const auto& [name, tables] : parts_.volumes.Opened()) {
    if (stop.stop_requested()) break;
    if (tables->database().volume().Status().mode != compute::VolumeMode::kReadWrite) continue;
    const auto site = std::make_shared<VolumeSite>(parts_, name, tables);
    if (cleans_up) Warn(name, RemoveLeftovers(*site));
    const absl::Status may_expire = DisableCopiedTtl(*site);
    Warn(name, may_expire);
    std::vector<Job> jobs;
    const auto list = [&jobs](Store& store) -> absl::StatusOr<std::string> {
      ASSIGN_OR_RETURN(jobs, ListJobs(store));
      return "";
    };
    Warn(name, tables->DryRun(list));
    for (const Job& job : jobs) {
      if (job.kind == Job::Kind::kExpireItems && !may_expire.ok()) continue;
      bool has_work = false;
      const absl::Status tried = tables->DryRun(PlanStep(job, 1, has_work));
      Warn(name, tried);
      if (absl::IsUnavailable(tried)) break;  // each further one would hold up the other volumes
      if (has_work || job.kind == Job::Kind::kRestore) due.push_back({name, site, job});
    }
  }
  return due;
}

// Returns whether another step may find more.
bool JobThread::Step(const DueJob& due) {
  // A client waits for these.
  if (due.job.kind == Job::Kind::kRestore || due.job.kind == Job::Kind::kFillIndex)
    parts_.idle_branches.NoteRequest(due.volume);
  if (due.job.kind == Job::Kind::kRestore) {
    const auto continued = ContinueRestore(*due.site, due.job.subject, kRestoredPerStep);
    if (absl::IsNotFound(continued.status())) next_warning_ = {};  // it happens once
    Warn(due.volume, continued.status());
    return continued.value_or(false);
  }
  bool had_work = false;
  const bool frees = due.job.frees_space();
  const absl::Status status =
      due.site->Commit(PlanStep(due.job, frees ? kFreedPerStep : kItemsPerStep, had_work), frees)
          .status();
  Warn(due.volume, status);
  return status.ok() && had_work;
}

void JobThread::Warn(const std::string& volume, const absl::Status& status) {
  if (status.ok() || compute::MonotonicNow() < next_warning_) return;
  next_warning_ = compute::MonotonicNow() + kWarningInterval;
  spdlog::warn("a DynamoDB job of volume {} failed: {}", volume, std::string(status.message()));
}

}  // namespace hexad::dynamodb
