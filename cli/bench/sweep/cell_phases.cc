// The phases that fill the sweep's table: a cell for each fault, depth and W.
#include <algorithm>
#include <array>
#include <initializer_list>

#include "cli/bench/sweep/phases.h"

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
      if (absl::Status added = AddSlice(rig, {Fault::kNone, depth, count_at}); !added.ok()) {
        return added;
      }
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Slice> MeasurePaired(const Rig& rig, Fault fault) {
  return MeasureSlice(rig, {fault, kFaultDepth, kWriteQuorum}, rig.options.Share(kPairedShare));
}

absl::StatusOr<uint64_t> HealthyP99(const Rig& rig) {
  if (absl::Status whole = rig.writer.AwaitAllNodes(); !whole.ok()) return whole;
  const auto slice = MeasurePaired(rig, Fault::kNone);
  if (!slice.ok()) return slice.status();
  return slice->run.commit_us.Percentile(kP99);
}

// Adds a slice to each cell of the fault, and returns the p99 at the write quorum.
absl::StatusOr<uint64_t> SufferOnce(const Rig& rig, Fault fault) {
  if (absl::Status begun = rig.faults.Begin(fault); !begun.ok()) return begun;
  const auto paired = MeasurePaired(rig, fault);
  if (!paired.ok()) return paired.status();
  rig.result.cells[{fault, kFaultDepth, kWriteQuorum}].Add(*paired);
  for (const uint32_t count_at : kOtherFaultWs) {
    if (absl::Status added = AddSlice(rig, {fault, kFaultDepth, count_at}); !added.ok()) {
      return added;
    }
  }
  if (absl::Status ended = rig.faults.End(fault); !ended.ok()) return ended;
  return paired->run.commit_us.Percentile(kP99);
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
      const auto slice = MeasureSlice(rig, key, rig.options.slice());
      if (!slice.ok()) return slice.status();
      if (rig.faults.IsCopying()) {
        rig.result.cells[key].Add(*slice);
        return absl::OkStatus();
      }
    }
    if (in_vain >= kRefillsInVain) {
      const auto slowed = rig.faults.SlowRefills();
      if (!slowed.ok()) return slowed.status();
      if (!*slowed) return absl::AbortedError("even the slowest refill ends within one slice");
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
      const auto suffering = SufferOnce(rig, fault);
      if (!suffering.ok()) return suffering.status();
      const auto after = HealthyP99(rig);
      if (!after.ok()) return after.status();
      rig.result.paired[fault].push_back({*before, *suffering, *after});
      before = after;
      rig.progress(++done, steps);
    }
    if (absl::Status added = AddHealthySlices(rig, {kShallowDepth, kFaultDepth}); !added.ok()) {
      return added;
    }
    rig.progress(++done, steps);
  }
  return absl::OkStatus();
}

absl::Status MeasureDeepRounds(const Rig& rig) {
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    if (absl::Status added = AddHealthySlices(rig, {kDeepDepth}); !added.ok()) return added;
    rig.progress(round + 1, rig.options.rounds);
  }
  return absl::OkStatus();
}

absl::Status MeasureRefill(const Rig& rig) {
  if (absl::Status written = WriteBallast(rig); !written.ok()) return written;
  for (uint32_t round = 0; round < rig.options.rounds; ++round) {
    for (uint32_t count_at = kLowestFaultW; count_at <= kCopies; ++count_at) {
      const CellKey key{Fault::kRefill, kFaultDepth, count_at};
      if (!NeedsSlice(rig, key)) continue;
      if (absl::Status added = AddRefillSlice(rig, key); !added.ok()) return added;
    }
    rig.progress(round + 1, rig.options.rounds);
  }
  return rig.faults.End(Fault::kRefill);
}

}  // namespace hexad::sweep
