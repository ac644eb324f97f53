#include "bench/workload/timeline.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hexad::workload {
namespace {

constexpr double kShortestSampleSeconds = 0.25;
constexpr double kMostSamples = 20'000;

}  // namespace

double Timeline::SteadySeconds() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

Timeline::Timeline(Options options)
    : options_(std::move(options)),
      start_s_(options_.clock()),
      period_s_(std::max(kShortestSampleSeconds, options_.expected_s / kMostSamples)) {}

void Timeline::EndSample(double at_s) {
  samples_.push_back({sample_from_s_, at_s, sample_us_.count(), sample_us_.Percentile(5'000),
                      sample_us_.Percentile(9'900)});
  sample_us_ = {};
  sample_from_s_ = at_s;
}

void Timeline::EndSamples(double now_s) {
  while (sample_from_s_ + period_s_ <= now_s) EndSample(sample_from_s_ + period_s_);
}

void Timeline::EndGap(double now_s) {
  gap_.to_s = now_s;
  if (now_s - gap_.from_s >= options_.outage_s) outages_.push_back(gap_);
  gap_ = {.from_s = now_s};
}

void Timeline::AddCommit(uint64_t latency_us) {
  const absl::MutexLock lock(&mutex_);
  all_us_.Add(latency_us);
  if (is_stopped_) return;
  const double now_s = Now();
  EndSamples(now_s);
  EndGap(now_s);
  sample_us_.Add(latency_us);
}

// Samples end with the reports; otherwise some would get two of them, and some none.
void Timeline::AddCommits(const compute::Histogram& latencies_us, double seconds) {
  const absl::MutexLock lock(&mutex_);
  all_us_.Merge(latencies_us);
  if (is_stopped_) return;
  const double now_s = Now();
  const double from_s = std::max(now_s - std::min(seconds, kShortestSampleSeconds), gap_.from_s);
  EndSamples(from_s);
  EndGap(from_s);
  gap_.from_s = now_s;
  sample_us_.Merge(latencies_us);
  if (now_s - sample_from_s_ >= period_s_ * 0.75) EndSample(now_s);
}

void Timeline::AddError(const std::string& error) {
  const absl::MutexLock lock(&mutex_);
  ++errors_;
  last_error_ = error;
  if (gap_.error.empty()) gap_.error = error;
}

void Timeline::Stop() {
  const absl::MutexLock lock(&mutex_);
  if (std::exchange(is_stopped_, true)) return;
  const double now_s = Now();
  EndSamples(now_s);
  // A sliver would show a rate that was never reached.
  if (now_s - sample_from_s_ >= period_s_ / 4) EndSample(now_s);
  EndGap(now_s);
}

void Timeline::Continue() {
  const absl::MutexLock lock(&mutex_);
  if (!std::exchange(is_stopped_, false)) return;
  sample_us_ = {};
  sample_from_s_ = Now();
  gap_ = {.from_s = sample_from_s_};
}

uint64_t Timeline::commits() const {
  const absl::MutexLock lock(&mutex_);
  return all_us_.count();
}

uint64_t Timeline::errors() const {
  const absl::MutexLock lock(&mutex_);
  return errors_;
}

std::string Timeline::last_error() const {
  const absl::MutexLock lock(&mutex_);
  return last_error_;
}

compute::Histogram Timeline::latencies() const {
  const absl::MutexLock lock(&mutex_);
  return all_us_;
}

std::vector<Timeline::Sample> Timeline::samples() const {
  const absl::MutexLock lock(&mutex_);
  return samples_;
}

std::vector<Timeline::Outage> Timeline::outages() const {
  const absl::MutexLock lock(&mutex_);
  return outages_;
}

}  // namespace hexad::workload
