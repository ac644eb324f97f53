// I19: at rest, a segment stores no version at or below its GC floor that neither a read at the floor
// nor a clone would return. The reference is the store's own read, which ignores truncates.
#pragma once

#include <string>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/segments_at_rest.h"

namespace hexad::sim {

class SpaceChecker : public Checker {
 public:
  std::string name() const override { return "I19 space"; }
  void See(const Event& event) override { at_rest_.See(event); }
  void Look(const WorldView& world) override;

 private:
  void ExpectSwept(const RestingSegment& segment, const storage_node::SegmentStore& disk);

  SegmentsAtRest at_rest_{kSpaceRest};
};

}  // namespace hexad::sim
