#include "launcher/runner/running_job.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/place_text.h"

namespace hexad::launcher {
namespace {

using control::JobPhase;
using control::JobReport;

constexpr Duration kStalledAfter = Duration::Seconds(30);
// At first a job's lag is the time for which it did not run, and says nothing about its health.
constexpr Duration kCatchUpFor = Duration::Seconds(10);

}  // namespace

void RunnerLog(const std::string& line) {
  const std::string time = compute::TimeText(compute::WallClockNow().value());
  std::fputs(absl::StrCat(time, " ", line, "\n").c_str(), stderr);
}

RunningJob::RunningJob(JobCluster cluster, control::JobSpec spec, JobReport first)
    : cluster_(std::move(cluster)),
      spec_(std::move(spec)),
      started_at_(compute::MonotonicNow()),
      report_(std::move(first)),
      heard_at_(started_at_) {}

JobReport RunningJob::Report() const {
  const absl::MutexLock lock(&mutex_);
  JobReport report = report_;
  report.reported_at = compute::WallClockNow();
  if (report.phase != JobPhase::kStarting && report.phase != JobPhase::kRunning) return report;
  const Instant now = compute::MonotonicNow();
  if (now - heard_at_ >= kStalledAfter) {
    report.phase = JobPhase::kFailing;
    report.error =
        absl::StrCat("a call to ", spec_.backup() != nullptr ? "the archive or " : "",
                     "a cluster has not returned for ", (now - heard_at_).millis() / 1000, " s");
  } else if (now - started_at_ < kCatchUpFor && report.lag() > kCatchUpFor) {
    report.phase = JobPhase::kStarting;
  }
  return report;
}

bool RunningJob::HasExited() const {
  const absl::MutexLock lock(&mutex_);
  return running_threads_ == 0;
}

void RunningJob::Spawn(std::function<void()> body) {
  const absl::MutexLock lock(&mutex_);
  ++running_threads_;
  threads_.emplace_back([this, body = std::move(body)] {
    body();
    const absl::MutexLock exiting(&mutex_);
    --running_threads_;
  });
}

void RunningJob::Join() {
  RequestStop();
  for (std::thread& thread : threads_) thread.join();
}

bool RunningJob::Pause(Duration pause) const {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(
      lock, stop_token(), std::chrono::nanoseconds(pause.nanos()), [] { return false; });
  return !is_stopping();
}

void RunningJob::Log(const std::string& line) const {
  RunnerLog(absl::StrCat(spec_.id().text(), ": ", line));
}

void RunningJob::Change(const std::function<void(JobReport&)>& change) {
  const absl::MutexLock lock(&mutex_);
  change(report_);
}

void RunningJob::SetRunning() {
  const absl::MutexLock lock(&mutex_);
  if (report_.phase == JobPhase::kFailing) Log("it works again");
  heard_at_ = compute::MonotonicNow();
  report_.phase = JobPhase::kRunning;
  report_.error.clear();
}

void RunningJob::SetProgress(const follow::Progress& progress) {
  const absl::MutexLock lock(&mutex_);
  heard_at_ = compute::MonotonicNow();
  report_.position = progress.position;
  // A new run knows only its last commit's time, which is long ago on an idle volume.
  report_.current_at =
      std::min(std::max(report_.current_at, progress.current_at), compute::WallClockNow());
  report_.retention = Duration::Millis(progress.retention.window_ms);
  report_.waiting_for = progress.waiting_for;
  report_.copy.reset();
  if (const auto& copy = progress.copy) {
    report_.copy = {copy->done_bytes, copy->total_bytes, copy->copied_pages};
  }
}

void RunningJob::SetFailing(const absl::Status& error) {
  if (is_stopping()) return;
  const std::string text(error.message());
  const absl::MutexLock lock(&mutex_);
  if (report_.error != text) Log(text);
  if (report_.phase != JobPhase::kFailing) ++report_.errors;
  report_.phase = JobPhase::kFailing;
  report_.error = text;
}

void RunningJob::SetEnded(const absl::Status& why) {
  Log(absl::StrCat("ended: ", why.message()));
  Change([&why](JobReport& report) {
    ++report.errors;
    report.phase = JobPhase::kEnded;
    report.error = std::string(why.message());
    report.copy.reset();
  });
  RequestStop();
}

}  // namespace hexad::launcher
