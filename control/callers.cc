#include "control/callers.h"

#include <algorithm>

#include "control/admin_client.h"
#include "process/messages/explain.h"

namespace hexad::control {

std::vector<proto::Caller> MergeCallers(const AdminClient::Descriptions& nodes, ClusterId cluster) {
  std::vector<proto::Caller> callers;
  for (const auto& node : nodes) {
    if (!node.ok() || node->cluster() != cluster.value()) continue;
    for (const v1::Caller& wire : node->callers()) {
      const auto known = std::ranges::find(callers, wire.id(), &proto::Caller::id);
      if (known == callers.end()) {
        callers.push_back(proto::CallerFromWire(wire));
      } else if (wire.connected() || wire.idle_ms() < known->idle_ms) {
        *known = proto::CallerFromWire(wire);
      }
    }
  }
  return callers;
}

absl::StatusOr<std::vector<proto::Caller>> ListCallers(const Cluster& cluster,
                                                       process::Millis timeout) {
  std::vector<bool> asked;
  bool any_asked = false;
  for (const topology::TopologyNode& node : cluster.spec().topology.nodes) {
    asked.push_back(cluster.StateOf(node.id.value()) == ProcessState::kUp);
    any_asked = any_asked || asked.back();
  }
  const auto nodes = cluster.client().DescribeNodes(asked, /*with_segments=*/false, timeout);
  if (any_asked && std::ranges::none_of(nodes, [](const auto& node) { return node.ok(); })) {
    return process::Failed(absl::StatusCode::kUnavailable,
                           {"cannot find the cluster's writers", "no storage node responds",
                            process::Command({"doctor"})});
  }
  return MergeCallers(nodes, cluster.spec().id);
}

}  // namespace hexad::control
