// I31: at rest, a segment stores little more than volumes, holds and followers can read. I19 trusts
// the node's GC floor, so it cannot see a floor that is stuck, nor any log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/segments_at_rest.h"

namespace hexad::sim {

class BytesAtRestChecker : public Checker {
 public:
  // A copy of any size may keep `spare_log_bytes` for absent members.
  BytesAtRestChecker(uint64_t spare_log_bytes, size_t copies)
      : spare_log_bytes_(spare_log_bytes), copies_(copies) {}

  std::string name() const override { return "I31 bytes at rest"; }
  void See(const Event& event) override { at_rest_.See(event); }
  void Look(const WorldView& world) override;

 private:
  using Copy = storage_node::SegmentDescription;

  void ExpectLittleLog(NodeIndex node, const Copy& copy, const storage_node::SegmentStore& disk);
  void ExpectNothingUndone(const RestingSegment& segment, const Copy& copy,
                           const storage_node::SegmentStore& disk);
  void ExpectNothingUnread(const std::vector<RestingSegment>& members, const Copy& parent,
                           const WorldView& world);

  const uint64_t spare_log_bytes_;
  const size_t copies_;
  SegmentsAtRest at_rest_{kLogRest};
};

}  // namespace hexad::sim
