// The phases that fill the sweep's table: a cell for each fault, depth and W.
#include <algorithm>
#include <array>
#include <initializer_list>

#include "cli/bench/sweep/phases.h"
#include "process/status_macros.h"

namespace hexad::sweep {
namespace {

// A p99 of its own needs more commits than a slice that is merged with others.
constexpr double kPairedShare = 0.5;
// Beside the write quorum. The lowest is last, because it needs another opening.
constexpr std::array<uint32_t, 3> kOtherFaultWs = {5, 6, kLowestFaultW};
// A node's refill lasts for several slices if it copies so many pages for each millisecond of one.
constexpr uint64_t kBallastPagesPerMilli = 20;
constexpr uint64_t kFewestBallastPages = 2'048;
constexpr uint64_t kMostBallastPages = 16'384;
constexpr uint32_t kBallastRecordBytes = 4'000;
constexpr int kRefillsInVain = 2;  // in a row, before refills are slowed

bool HasTooFewNodes(const CellKey& key) {
  return key.count_at > FaultInjector::NodesThatAck(key.fault);
}

// With too few nodes the load is still tried, but it does not wait long.
absl::StatusOr<Slice> MeasureSlice(const Rig& rig, const CellKey& key, Duration duration) {
  workload::WriteOptions load = rig.writer.Load(key.depth, duration);
  load.count_at = key.count_at;
  if (!HasTooFewNodes(key)) return rig.writer.Measure(load);
  load.ack_timeout = rig.options.slowness() * 10;
  return rig.writer.Attempt(load);
}

// One attempt is enough for a cell that has shown no writes.
bool NeedsSlice(const Rig& rig, const CellKey& key) {
  const auto cell = rig.result.cells.find(key);
  return cell == rig.result.cells.end() || cell->second.writes();
}

absl::Status AddSlice(const Rig& rig, const CellKey& key) {
  if (!NeedsSlice(rig, key)) return absl::OkStatus();
  const auto slice = MeasureSlice(rig, key, rig.options.slice());
  if (slice.ok()) rig.result.cells[key].Add(*slice);
  return slice.status();
}

absl::Status AddHealthySlices(const Rig& rig, std::initializer_list<uint32_t> depths) {
  for (uint32_t count_at = 1; count_at <= kCopies; ++count_at) {
    for (const uint32_t depth : depths) {
      RETURN_IF_ERROR(AddSlice(rig, {Fault::kNone, depth, count_at}));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Slice> MeasurePaired(const Rig& rig, Fault fault) {
  return MeasureSlice(rig, {fault, kFaultDepth, kWriteQuorum}, rig.options.Share(kPairedShare));
}

absl::StatusOr<uint64_t> HealthyP99(const Rig& rig) {
  RETURN_IF_ERROR(rig.writer.AwaitAllNodes());
  ASSIGN_OR_RETURN(const auto slice, MeasurePaired(rig, Fault::kNone));
  return slice.run.commit_us.Percentile(kP99);
}

// Adds a slice to each cell of the fault, and returns the p99 at the write quorum.
absl::StatusOr<uint64_t> SufferOnce(const Rig& rig, Fault fault) {
  RETURN_IF_ERROR(rig.faults.Begin(fault));
  ASSIGN_OR_RETURN(const auto paired, MeasurePaired(rig, fault));
  rig.result.cells[{fault, kFaultDepth, kWriteQuorum}].Add(paired);
  for (const uint32_t count_at : kOtherFaultWs) {
    RETURN_IF_ERROR(AddSlice(rig, {fault, kFaultDepth, count_at}));
  }
  RETURN_IF_ERROR(rig.faults.End(fault));
  return paired.run.commit_us.Percentile(kP99);
}

absl::Status WriteBallast(const Rig& rig) {
  workload::WriteOptions load = rig.writer.Load(kDeepDepth, Duration());
  const auto millis = static_cast<uint64_t>(rig.options.slice().millis());
  load.count = std::clamp(kBallastPagesPerMilli * millis, kFewestBallastPages, kMostBallastPages);
  load.pages = static_cast<uint32_t>(load.count);
  load.record_bytes = kBallastRecordBytes;
  return rig.writer.Measure(load).status();
}

// Wipes the node again whenever its refill has ended.
absl::Status AddRefillSlice(const Rig& rig, const CellKey& key) {
  for (int in_vain = 0;; ++in_vain) {
    if (rig.faults.IsCopying()) {
      ASSIGN_OR_RETURN(const auto slice, MeasureSlice(rig, key, rig.options.slice()));
      if (rig.faults.IsCopying()) {
        rig.result.cells[key].Add(slice);
        return absl::OkStatus();
      }
    }
    if (in_vain >= kRefillsInVain) {
      ASSIGN_OR_RETURN(const auto slowed, rig.faults.SlowRefills());
      if (!slowed) return absl::AbortedError("even the slowest refill ends within one slice");
    }
    absl::Status again = rig.faults.End(Fault::kRefill);
    if (again.ok()) again = rig.faults.Begin(Fault::kRefill);
    if (!again.ok()) return again;
  }
}

}  // namespace

absl::Status MeasureFaultRounds(const Rig& rig) {
  const size_t steps = rig.options.rounds * (kPairedFaults.size() + 1);
  size_t done = 0;
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    auto before = HealthyP99(rig);
    if (!before.ok()) return before.status();
    for (const Fault fault : kPairedFaults) {
      ASSIGN_OR_RETURN(const auto suffering, SufferOnce(rig, fault));
      const auto after = HealthyP99(rig);
      if (!after.ok()) return after.status();
      rig.result.paired[fault].push_back({*before, suffering, *after});
      before = after;
      rig.progress(++done, steps);
    }
    RETURN_IF_ERROR(AddHealthySlices(rig, {kShallowDepth, kFaultDepth}));
    rig.progress(++done, steps);
  }
  return absl::OkStatus();
}

absl::Status MeasureDeepRounds(const Rig& rig) {
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    RETURN_IF_ERROR(AddHealthySlices(rig, {kDeepDepth}));
    rig.progress(round + 1, rig.options.rounds);
  }
  return absl::OkStatus();
}

absl::Status MeasureRefill(const Rig& rig) {
  RETURN_IF_ERROR(WriteBallast(rig));
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    for (uint32_t count_at = kLowestFaultW; count_at <= kCopies; ++count_at) {
      const CellKey key{Fault::kRefill, kFaultDepth, count_at};
      if (!NeedsSlice(rig, key)) continue;
      RETURN_IF_ERROR(AddRefillSlice(rig, key));
    }
    rig.progress(round + 1, rig.options.rounds);
  }
  return rig.faults.End(Fault::kRefill);
}

}  // namespace hexad::sweep
