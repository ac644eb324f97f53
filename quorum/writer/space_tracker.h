// The headroom that a write quorum of every PG has: with 4 of 6, the fourth highest in the worst PG.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "quorum/base/disk_space.h"
#include "quorum/base/instant.h"
#include "quorum/sets/membership.h"

namespace hexad::quorum {

class SpaceTracker {
 public:
  // For so long after the first report, missing members are assumed to have space. Otherwise one full
  // node would fail a new writer's changes whenever it is among the first four to report.
  static constexpr Duration kGrace = Duration::Seconds(2);

  // Called for each Ack. Nodes repeat a sample until the next one, and a repetition costs one lookup.
  void Report(const NodeId& node, DiskSpace space, const std::vector<Membership>& pgs, Instant now);
  void NodeDown(const NodeId& node, const std::vector<Membership>& pgs);
  // Call it when the PGs have changed.
  void Recompute(const std::vector<Membership>& pgs);

  // Nothing while the connected nodes that have reported are no write quorum of some PG.
  const std::optional<Headroom>& headroom() const { return headroom_; }

 private:
  std::optional<Headroom> OfWriteQuorum(const Membership& pg) const;

  std::map<NodeId, DiskSpace> reports_;
  Instant grace_ends_ = Instant::Never();
  bool in_grace_ = true;
  std::optional<Headroom> headroom_;
};

}  // namespace hexad::quorum
