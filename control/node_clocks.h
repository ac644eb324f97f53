// Compares this machine's clock with the nodes'. Commit times and holds come from the hosts' clocks, so
// a relative time such as -10s must not depend on the administrator's.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "control/connections.h"
#include "process/wait.h"
#include "proto/node.pb.h"

namespace hexad::control {

struct NodeProbe {
  absl::StatusOr<v1::NodeDescription> description;
  // Its clock minus ours is between `offset_us` and `offset_us + round_trip_us`.
  std::optional<int64_t> offset_us = {};
  int64_t round_trip_us = 0;
};

// Describes all nodes at once, in the order of the spec. It does not consult the supervisor.
std::vector<NodeProbe> ProbeNodes(const Connections& cluster, process::Millis timeout);

// The lower median. Nothing for an empty list.
std::optional<int64_t> MedianOf(std::vector<int64_t> values);
std::optional<int64_t> MedianOffsetUs(const std::vector<NodeProbe>& probes);

// What to add to our clock to get the median of the nodes' clocks. 0 for a local cluster, without a
// call. UNAVAILABLE if no node responds.
absl::StatusOr<int64_t> ClockOffsetUs(const Connections& cluster);

}  // namespace hexad::control
