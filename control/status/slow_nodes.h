// Finds the nodes that take much longer than their peers (docs/guides/cluster.md, "A node is slow").
//
// A busy machine slows all nodes down, and delays single writes of any. So a node is slow only if its
// usual time is a multiple of its peers' usual time, and is longer by an amount that people notice.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

// One node's times of the last seconds. 0: not known.
struct NodeTimes {
  uint32_t writes = 0;  // synced ones
  uint64_t median_write_us = 0;
  uint64_t longest_write_us = 0;
  uint64_t waiting_us = 0;  // of the write that is under way
  uint64_t fastest_ack_us = 0;
  uint64_t median_ack_us = 0;
};

// Answer i is about nodes[i]. A slow disk makes slow acks, and is named as their cause.
std::vector<std::optional<Slowness>> FindSlowNodes(const std::vector<NodeTimes>& nodes);

}  // namespace hexad::control
