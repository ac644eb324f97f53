// I12: nothing grows without end.
//
//   - A node's hot log in memory. Above its limit appends are refused that close no gap, above
//     twice the limit all of them and gossip. What was taken a moment before may come on top: one
//     answer of gossip, or a refill.
//   - Epoch numbers. Every attempt of an opening takes one, and contenders pause between attempts:
//     the rate below is several times what a volume uses, and far below a livelock. SimCloneWriters
//     may start a clone's writers faster than that. Then the bound is one epoch for each.
#pragma once

#include <map>
#include <set>

#include "quorum/messages.h"
#include "tests/sim/checker.h"

namespace hexad::sim {

class BoundsChecker : public Checker {
 public:
  static constexpr size_t kOnTopBytes = quorum::kMaxLogPartBytes;
  static constexpr uint32_t kFirstEpochs = 10;
  static constexpr uint32_t kEpochsPerSecond = 3;

  explicit BoundsChecker(size_t hot_log_limit_bytes) : hot_log_limit_bytes_(hot_log_limit_bytes) {}
  std::string name() const override { return "I12 bounds"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  const size_t hot_log_limit_bytes_;
  std::map<TimelineId, std::set<ProcessId>> clone_writers_;  // that have sent a Seal
};

}  // namespace hexad::sim
