// The decision of `hexad up` on hosts: which empty nodes are told that they belong to the cluster.
//
// A cluster is formed once, from six founders that are all empty and all respond. If any node is
// already formed, its id and roster stand, so another copy of the directory can complete an
// interrupted forming. A disk that the roster does not list joins without a vote, and counts toward
// no quorum until a repair has rebuilt it (docs/internals/repair.md). No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"
#include "proto/node.pb.h"

namespace hexad::launcher {

struct FormingPlan {
  ClusterRecord record;              // with the id and the incarnations; save it before any call
  std::vector<size_t> found = {};    // empty nodes in the roster, as indices into `record.nodes`
  std::vector<size_t> join = {};     // other empty nodes
  std::vector<size_t> foreign = {};  // another cluster's, or another node responds at the address
};

// `nodes[i]` is the response of `record.nodes[i]`. `new_id` is used only if no node is formed.
absl::StatusOr<FormingPlan> PlanForming(
    const ClusterRecord& record, const std::vector<absl::StatusOr<v1::NodeDescription>>& nodes,
    uint64_t new_id);

}  // namespace hexad::launcher
