// The phase that gives commit latency by round trip and load, with and without a bulk load on another
// volume. Its links have their own delays, whatever --distance says.
#include <array>
#include <atomic>
#include <future>

#include "cli/bench/median.h"
#include "cli/bench/sweep/phases.h"
#include "process/status_macros.h"

namespace hexad::sweep {
namespace {

constexpr std::array kRoundTrips = {Duration(), Duration::Millis(2), Duration::Millis(5)};
constexpr std::array<uint64_t, 3> kLatencyRates = {0, 2'000, 10'000};

// Overwrites 32 MB in commits of 1 MB, as fast as it can.
workload::WriteOptions BulkLoad(const std::atomic<bool>& stop) {
  return {.depth = 8,
          .record_bytes = 4'000,
          .records_per_mtr = 256,
          .pages = 8'192,
          .duration = kUntilStopped,
          .interrupted = [&stop] { return stop.load(); }};
}

absl::Status AddLatencySlices(const Rig& rig, bool beside_bulk, Duration round_trip) {
  for (const uint64_t rate : kLatencyRates) {
    workload::WriteOptions load =
        rig.writer.Load(rate == 0 ? kShallowDepth : kOpenLoopDepth, rig.options.slice());
    load.rate = rate;
    ASSIGN_OR_RETURN(const Slice slice, rig.writer.Measure(load));
    rig.result.latency[{beside_bulk, round_trip, rate}].Add(slice.run);
  }
  return absl::OkStatus();
}

absl::Status AddSlicesBesideBulk(const Rig& rig, SweepWriter& neighbour, Duration round_trip) {
  std::atomic<bool> stop = false;
  auto bulk = std::async(std::launch::async, [&] { return neighbour.Run(BulkLoad(stop)); });
  absl::Status measured = AddLatencySlices(rig, /*beside_bulk=*/true, round_trip);
  stop = true;
  const auto run = bulk.get();
  RETURN_IF_ERROR(measured);
  RETURN_IF_ERROR(run.status());
  rig.result.bulk_mb_per_s[round_trip].push_back(
      cli::RatioOf(run->log_bytes, static_cast<uint64_t>(run->elapsed.micros())));
  return absl::OkStatus();
}

}  // namespace

absl::Status MeasureLatency(const Rig& rig, bool beside_bulk) {
  SweepWriter neighbour(rig.launcher, kNeighbourVolume, {.window_ms = 1'000});
  if (beside_bulk) RETURN_IF_ERROR(neighbour.Open().status());
  size_t done = 0;
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    for (const Duration round_trip : kRoundTrips) {
      RETURN_IF_ERROR(rig.faults.SetDistance(round_trip / 2));
      RETURN_IF_ERROR(rig.writer.AwaitAllNodes());
      RETURN_IF_ERROR(beside_bulk ? AddSlicesBesideBulk(rig, neighbour, round_trip)
                                  : AddLatencySlices(rig, false, round_trip));
      rig.progress(++done, rig.options.rounds * kRoundTrips.size());
    }
  }
  return rig.faults.SetDistance(rig.options.distance);
}

}  // namespace hexad::sweep
