#include "bench/workload/rate_schedule.h"

#include <algorithm>

namespace hexad::workload {
namespace {

constexpr uint64_t kNanosPerSecond = 1'000'000'000;
constexpr Duration kLongestOvertime = Duration::Seconds(2);
constexpr double kHeldShare = 0.95;

}  // namespace

RateSchedule::RateSchedule(uint64_t per_second, Duration duration, uint64_t count)
    : per_second_(per_second), planned_(count > 0 ? count : StartsBefore(duration)) {
  const Duration end = StartOf(planned_);
  give_up_at_ = end + std::min(end, kLongestOvertime);
}

// Whole seconds are taken apart from the rest, so that no product overflows.
Duration RateSchedule::StartOf(uint64_t n) const {
  return Duration::Nanos(static_cast<int64_t>(n / per_second_ * kNanosPerSecond +
                                              n % per_second_ * kNanosPerSecond / per_second_));
}

uint64_t RateSchedule::StartsBefore(Duration time) const {
  const auto nanos = static_cast<uint64_t>(time.nanos());
  return nanos / kNanosPerSecond * per_second_ +
         (nanos % kNanosPerSecond * per_second_ + kNanosPerSecond - 1) / kNanosPerSecond;
}

OfferedLoad RateSchedule::Offered(uint64_t started, Duration stopped, bool interrupted) const {
  const uint64_t due = interrupted ? started : std::min(planned_, StartsBefore(stopped));
  const Duration took = std::max({stopped, StartOf(started), Duration::Nanos(1)});
  OfferedLoad load;
  load.planned_per_s = per_second_;
  load.offered_per_s = static_cast<double>(started) * static_cast<double>(kNanosPerSecond) /
                       static_cast<double>(took.nanos());
  load.never_started = due - std::min(due, started);
  load.held = load.never_started == 0 &&
              load.offered_per_s >= kHeldShare * static_cast<double>(per_second_);
  return load;
}

}  // namespace hexad::workload
