#include "compute/dynamodb/server/job_thread.h"

#include <spdlog/spdlog.h>

#include <condition_variable>
#include <future>
#include <mutex>

#include "compute/io/clocks.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr Duration kJobInterval = Duration::Millis(500);
constexpr Duration kWarningInterval = Duration::Seconds(60);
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

JobThread::JobThread(TableVolumes& volumes)
    : volumes_(volumes), thread_([this](const std::stop_token& stop) { Run(stop); }) {}

void JobThread::Run(const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any stopped;
  for (std::unique_lock lock(mutex); !stop.stop_requested();) {
    std::vector<DueJob> jobs = FindDueJobs();
    const Instant end = compute::MonotonicNow() + kJobInterval;
    while (!jobs.empty() && compute::MonotonicNow() < end) {
      std::erase_if(jobs, [&](const DueJob& due) { return stop.stop_requested() || !Step(due); });
    }
    volumes_.Tidy();
    stopped.wait_until(lock, stop, compute::SteadyTime(end), [] { return false; });
  }
}

std::vector<JobThread::DueJob> JobThread::FindDueJobs() {
  std::vector<DueJob> due;
  for (const auto& [name, tables] : volumes_.Opened()) {
    if (tables->database().volume().Status().mode != compute::VolumeMode::kReadWrite) continue;
    std::vector<Job> jobs;
    const auto list = [&jobs](Store& store) -> absl::StatusOr<std::string> {
      ASSIGN_OR_RETURN(jobs, ListJobs(store));
      return "";
    };
    Warn(name, tables->DryRun(list));
    for (const Job& job : jobs) {
      bool has_work = false;
      const absl::Status tried = tables->DryRun(PlanStep(job, 1, has_work));
      Warn(name, tried);
      if (absl::IsUnavailable(tried)) break;  // each further one would hold up the other volumes
      if (has_work) due.push_back({name, tables, job});
    }
  }
  return due;
}

// Returns whether another step may find more.
bool JobThread::Step(const DueJob& due) {
  bool had_work = false;
  const auto promise = std::make_shared<std::promise<absl::Status>>();
  auto outcome = promise->get_future();
  due.tables->Write({std::make_shared<Plan>(PlanStep(
                         due.job, due.job.frees_space() ? kFreedPerStep : kItemsPerStep, had_work)),
                     [promise](const absl::StatusOr<std::string>& result) {
                       promise->set_value(result.status());
                     },
                     due.job.frees_space()});
  const absl::Status status = outcome.get();
  Warn(due.volume, status);
  return status.ok() && had_work;
}

void JobThread::Warn(const std::string& volume, const absl::Status& status) {
  if (status.ok() || compute::MonotonicNow() < next_warning_) return;
  next_warning_ = compute::MonotonicNow() + kWarningInterval;
  spdlog::warn("a DynamoDB job of volume {} failed, and will be retried: {}", volume,
               std::string(status.message()));
}

}  // namespace hexad::dynamodb
