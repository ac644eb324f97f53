#include "compute/dynamodb/server/traffic.h"

#include <tuple>

#include "compute/io/clocks.h"

namespace hexad::dynamodb {
namespace {

// Further tables share a series without names.
constexpr size_t kMaxSeries = 2000;
constexpr Duration kSeriesLifetime = Duration::Seconds(3600);

}  // namespace

Traffic::Traffic(metrics::MetricsServer& metrics)
    : family_(metrics.CounterFamily("hexad_dynamodb_capacity_units_total",
                                    "Consumed capacity, by AWS's rules")) {}

void Traffic::Count(const std::string& volume, std::span<const Consumption> consumed) {
  const Instant now = compute::MonotonicNow();
  const absl::MutexLock lock(&mutex_);
  if (now >= next_sweep_) DropUnused(now);
  for (const Consumption& one : consumed) {
    SeriesKey key(volume, one.table, one.index, one.is_write);
    if (series_.size() >= kMaxSeries && !series_.contains(key)) key = {"", "", "", one.is_write};
    Series& series = series_[key];
    if (const auto& [name, table, index, is_write] = key; series.units == nullptr) {
      series.units = &family_.Add({{"volume", name},
                                   {"table", table},
                                   {"index", index},
                                   {"kind", is_write ? "write" : "read"}});
    }
    series.units->Increment(one.units);
    series.used_at = now;
  }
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
