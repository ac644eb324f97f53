// The timelines of a node that wait to be checked for garbage. Sweeps share the coalescer's thread,
// and alternate with coalescing so that neither starves.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "quorum/base/instant.h"
#include "storage-node/log/plans.h"

namespace hexad::storage_node {

class Segment;

class SweepQueue {
 public:
  using Segments = std::map<PgId, std::unique_ptr<Segment>>;

  explicit SweepQueue(Duration period) : period_(period) {}

  // Queues every active timeline once per period, starting one period after the first call.
  void OnTick(Instant now, const Segments& segments);
  Instant deadline() const { return due_.value_or(Instant()); }
  // A coalescing that Next did not plan has started.
  void OnCoalescing(PgId pg, TimelineId timeline) { coalesced_.emplace(pg, timeline); }
  void SetDiskLow(bool low, Instant now);
  bool disk_low() const { return disk_low_; }

  // Whether Next goes before another coalescing.
  bool has_turn() const { return coalesced_.has_value(); }
  // The next plan, already started at its segment. A copy without one may become dormant.
  std::optional<CoalescePlan> Next(const Segments& segments, const std::multiset<PgId>& dropping,
                                   Instant now);

 private:
  enum class Step : uint8_t { kCoalesce, kSweep };
  struct Check {
    PgId pg;
    TimelineId timeline;
    Step step = Step::kCoalesce;
  };

  const Duration period_;
  std::optional<Instant> due_;
  std::deque<Check> checks_;
  std::optional<std::pair<PgId, TimelineId>> coalesced_;
  bool disk_low_ = false;
};

}  // namespace hexad::storage_node
