// What `hexad bench sweep` measures: its options, its load, and the faults that it injects.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "quorum/base/instant.h"

namespace hexad::sweep {

inline constexpr char kVolume[] = "bench";
inline constexpr char kNeighbourVolume[] = "bench-neighbour";
inline constexpr uint32_t kCopies = 6;
inline constexpr uint32_t kWriteQuorum = 4;
inline constexpr uint32_t kLowestFaultW = 3;
inline constexpr uint32_t kRecordBytes = 100;  // one record is one commit
inline constexpr uint32_t kPages = 256;
inline constexpr uint32_t kPageBytes = 4'096;
// Commits in flight.
inline constexpr uint32_t kShallowDepth = 1;
inline constexpr uint32_t kFaultDepth = 16;
inline constexpr uint32_t kDeepDepth = 256;
inline constexpr uint32_t kOpenLoopDepth = 4'096;
inline constexpr std::array kDepths = {kShallowDepth, kFaultDepth, kDeepDepth};
inline constexpr Duration kUntilStopped = Duration::Seconds(3'600);
// At a distance, p99 with a fault should be at most so many times the healthy one.
inline constexpr double kRatioAim = 1.3;

enum class Fault : uint8_t { kNone, kSlowNode, kDeadNode, kDeadZone, kRefill };
inline constexpr std::array kPairedFaults = {Fault::kSlowNode, Fault::kDeadNode, Fault::kDeadZone};

struct SweepOptions {
  Duration cell = Duration::Seconds(2);  // each cell is measured for so long, over all rounds
  uint32_t rounds = 5;
  Duration distance = {};  // of every link between two zones, each way
  Duration disk = {};      // of every fsync

  // Of the time of a cell.
  Duration Share(double share) const {
    return Duration::Nanos(static_cast<int64_t>(static_cast<double>(cell.nanos()) * share));
  }
  Duration slice() const { return Share(1.0 / rounds); }
  // What the slow node's fsync takes longer than its peers'.
  Duration slowness() const { return std::max(Duration::Millis(10), (distance * 2 + disk) * 5); }
};

}  // namespace hexad::sweep
