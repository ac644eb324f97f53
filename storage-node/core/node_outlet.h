// How a node's core lets a segment act. Internal to NodeCore's sources.
#pragma once

#include <memory>
#include <utility>

#include "quorum/base/marks.h"
#include "storage-node/core/node_core.h"
#include "storage-node/core/segment.h"

namespace hexad::storage_node {

// What segments of this node write and send through during one step.
class NodeCore::Outlet : public SegmentOutlet {
 public:
  Outlet(NodeCore& node, Effects& out) : node_(node), out_(out) {}

  void Persist(PgId pg, StoreBatch batch, Continuation then) override {
    node_.PersistFor(SegmentWait{pg, std::make_unique<Continuation>(std::move(then))},
                     std::move(batch), out_);
  }
  void Emit(NodeEffect effect) override { out_.push_back(std::move(effect)); }
  bool MayTake(bool closes_gap, size_t taken_bytes) const override {
    const size_t limit = node_.options_.hot_log_limit_bytes * (closes_gap ? 2 : 1);
    return node_.hot_.total() + taken_bytes < limit && !BUGGIFY(segment_takes_nothing_now);
  }
  HotLogPressure Pressure() const override {
    const size_t limit = node_.options_.hot_log_limit_bytes;
    if (node_.hot_.total() < limit) return HotLogPressure::kNone;
    const bool makes_room = node_.coalescing_.has_value() && !node_.coalescing_failed_;
    return makes_room && node_.hot_.total() >= 2 * limit ? HotLogPressure::kDraining
                                                         : HotLogPressure::kFull;
  }

 private:
  NodeCore& node_;
  Effects& out_;
};

template <class Act>
void NodeCore::WithSegment(Segment& segment, Effects& out, Act act) {
  Outlet outlet(*this, out);
  act(segment, outlet);
  hot_.Set(segment.config().membership.pg, segment.hot_bytes());
  if (segment.has_work()) changing_.insert(segment.config().membership.pg);
  if (segment.gossip().may_wait()) waiting_for_room_.insert(segment.config().membership.pg);
}

}  // namespace hexad::storage_node
