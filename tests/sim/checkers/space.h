// I19: at rest, a segment stores no version at or below its GC floor that neither a read at the floor
// nor a clone would return. The reference is the store's own read, which ignores truncates.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checker.h"

namespace hexad::sim {

inline constexpr Duration kSweepPeriod = Duration::Millis(300);
// A segment that has not changed for this long is at rest. The node waits for two equal checks, and
// also compares what the checker cannot see: the PGMRPL, read holds, and the log that peers need.
inline constexpr Duration kSpaceRest = Duration::Millis(2400);

// REQUIRES: a run without a repairer, whose copies postpone sweeps.
class SpaceChecker : public Checker {
 public:
  std::string name() const override { return "I19 space"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  using Copies = std::vector<storage_node::SegmentDescription>;  // of one segment
  struct Unchanged {
    std::string state;
    Instant check_at;
  };

  void ExpectSwept(NodeIndex node, const storage_node::SegmentStore& disk, const Copies& copies);

  bool healed_ = false;
  std::map<std::pair<NodeIndex, PgId>, Unchanged> segments_;
};

}  // namespace hexad::sim
