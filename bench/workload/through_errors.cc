#include "bench/workload/through_errors.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "bench/workload/tally.h"

namespace hexad::workload {
namespace {

constexpr std::chrono::milliseconds kRetryAfter{50};

bool MayPass(const absl::Status& error) {
  const compute::UserError kind = compute::UserErrorOf(error);
  if (kind != compute::UserError::kNone) return kind != compute::UserError::kFenced;
  return absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error);
}

void AddRun(const WriteResult& run, WriteResult& sum) {
  for (uint64_t WriteResult::* counter :
       {&WriteResult::acked, &WriteResult::failed, &WriteResult::unknown, &WriteResult::records,
        &WriteResult::boxcars, &WriteResult::log_bytes, &WriteResult::sent_bytes}) {
    sum.*counter += run.*counter;
  }
  sum.commit_us.Merge(run.commit_us);
  sum.start_lag_us.Merge(run.start_lag_us);
  for (size_t i = 0; i < sum.ack_us.size(); ++i) sum.ack_us[i].Merge(run.ack_us[i]);
  for (const auto& [node, count] : run.fourth_ack) sum.fourth_ack[node] += count;
  sum.ended = run.ended;
}

// What was due during an outage is not made up for.
void CountMissedStarts(WriteResult& sum) {
  if (!sum.offered.has_value()) return;
  const double seconds = static_cast<double>(sum.elapsed.micros()) / 1e6;
  const auto started = static_cast<double>(sum.acked + sum.failed + sum.unknown);
  const double due = static_cast<double>(sum.offered->planned_per_s) * seconds;
  sum.offered->offered_per_s = started / seconds;
  sum.offered->never_started = static_cast<uint64_t>(std::max(due - started, 0.0));
  sum.offered->held = false;
}

}  // namespace

absl::StatusOr<WriteResult> WriteThroughErrors(compute::Volume& volume, WriteOptions options) {
  const auto start = std::chrono::steady_clock::now();
  const Duration total = options.duration;
  auto sum = RunWriteWorkload(volume, options);
  while (sum.ok() && !sum->ended.ok() && MayPass(sum->ended)) {
    if (options.timeline != nullptr) options.timeline->AddError(std::string(sum->ended.message()));
    std::this_thread::sleep_for(kRetryAfter);
    options.duration = total - Since(start);
    if (options.duration <= Duration() || options.interrupted()) {
      sum->ended = absl::OkStatus();
    } else {
      const auto run = RunWriteWorkload(volume, options);
      if (!run.ok()) return run.status();
      AddRun(*run, *sum);
    }
    sum->elapsed = Since(start);
    CountMissedStarts(*sum);
  }
  return sum;
}

}  // namespace hexad::workload
