// What a wipe, a replacement or a drain would copy, and why it would be refused. Pure functions of
// one look at the cluster; --dry-run prints their result.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "compute/repair/repairer.h"
#include "control/processes.h"
#include "control/status/picture.h"

namespace hexad::control {

struct RepairCost {
  size_t pgs = 0;
  uint64_t bytes = 0;
  std::set<std::string> to = {};  // nodes that may take the segments of a replacement or a drain
  absl::Status impossible = {};   // refused, also with --force
  absl::Status unwise = {};       // refused without --force
  bool stuck = false;             // a quorum is lacking: a forced repair cannot end for now
  bool moves_vote = false;        // the node holds a seat, and another one can take it

  absl::Status Check(bool force) const { return !impossible.ok() || force ? impossible : unwise; }
  // A rough figure, for people. `fill_rate` is the nodes' limit in MB/s; 0: the default.
  int64_t ExpectedMs(uint32_t fill_rate) const;
};

// Unwise unless every timeline on these nodes keeps a write quorum of healthy copies, and every
// register a write quorum of voters. `target` is as the user wrote it.
RepairCost CostOfWipe(const ClusterStatus& cluster, const ProcessNames& nodes,
                      const std::string& target);

// A node gives its segments to other nodes of its AZ.
struct Move {
  enum class Kind { kReplace, kDrain };
  Kind kind = Kind::kReplace;
  std::string node = {};
  std::string by = {};  // empty: each PG chooses
};
// Impossible if a PG has no node to go to. Unwise if a PG lacks a write quorum, or to replace a
// healthy node. REQUIRES: `now` knows the node.
RepairCost CostOfMove(const compute::RepairState& now, const Move& move);

// The disk that the node has; while it is down, the one that memberships or its seat name; or 0.
Incarnation DiskOf(const compute::ClusterHealth& health, const std::string& node);

}  // namespace hexad::control
