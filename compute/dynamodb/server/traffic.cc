#include "compute/dynamodb/server/traffic.h"

#include <tuple>

#include "absl/strings/str_format.h"
#include "compute/dynamodb/values/json_writer.h"
#include "compute/io/clocks.h"

namespace hexad::dynamodb {
namespace {

// Further tables share a series without names.
constexpr size_t kMaxSeries = 2000;
constexpr Duration kSeriesLifetime = Duration::Seconds(3600);

std::string PerSecond(uint64_t count, Duration period) {
  return absl::StrFormat("%.2f",
                         static_cast<double>(count) * 1000 / static_cast<double>(period.millis()));
}

}  // namespace

Traffic::Traffic(metrics::MetricsServer& metrics)
    : family_(metrics.CounterFamily("hexad_dynamodb_capacity_units_total",
                                    "Consumed capacity, by AWS's rules")) {}

void Traffic::NoteTimeline(const std::string& volume, TimelineId timeline) {
  const absl::MutexLock lock(&mutex_);
  hot_keys_.NoteTimeline(volume, timeline);
}

void Traffic::Count(const std::string& volume, std::span<const Consumption> consumed,
                    bool throttles) {
  const Instant now = compute::MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  if (now >= next_sweep_) DropUnused(now);
  for (const Consumption& one : consumed) {
    hot_keys_.Count(volume, one, now);
    if (throttles) throttle_.Charge(volume, one, now);
    SeriesKey key(volume, one.table, one.index, one.is_write);
    if (series_.size() >= kMaxSeries && !series_.contains(key)) key = {"", "", "", one.is_write};
    Series& series = series_[key];
    if (const auto& [name, table, index, is_write] = key; series.units == nullptr) {
      series.units = &family_.Add({{"volume", name},
                                   {"table", table},
                                   {"index", index},
                                   {"kind", is_write ? "write" : "read"}});
    }
    series.units->Increment(static_cast<double>(one.half_units) / 2);
    series.used_at = now;
  }
}

absl::Status Traffic::Admit(const std::string& volume, const Consumption& wanted,
                            std::span<const Consumption> pending) {
  const absl::MutexLock lock(&mutex_);
  return throttle_.Admit(volume, wanted, pending, compute::MonotonicNow());
}

std::string Traffic::DescribeHotKeys(const std::string& volume, const std::string& table,
                                     size_t limit) {
  JsonWriter out;
  out.Array("hot_keys");
  const absl::MutexLock lock(&mutex_);
  for (const HotKeys::HotKey& hot : hot_keys_.Top(volume, table, limit, compute::MonotonicNow())) {
    out.Object()
        .Text("table", hot.table)
        .Text("index", hot.index)
        .Text("kind", hot.is_write ? "write" : "read")
        .Text("key", hot.key);
    out.Raw("units_per_s", PerSecond(hot.half_units, hot.period * 2))
        .Raw("requests_per_s", PerSecond(hot.requests, hot.period))
        .End();
  }
  return out.Finish();
}

void Traffic::DropUnused(Instant now) {
  next_sweep_ = now + kSeriesLifetime / 10;
  std::erase_if(series_, [&](const auto& entry) {
    if (now - entry.second.used_at < kSeriesLifetime) return false;
    family_.Remove(entry.second.units);
    return true;
  });
}

}  // namespace hexad::dynamodb
