#include "control/status/discovery.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "control/admin_client.h"
#include "control/status/look.h"
#include "proto/node_codec.h"

namespace hexad::control {

Cluster DiscoverCluster(ClusterSpec spec, Progress progress) {
  const auto client = std::make_shared<AdminClient>(Connections(spec));
  const std::vector<bool> all(spec.topology.nodes.size(), true);
  std::map<uint64_t, int> members;
  int most = 0;
  for (const auto& node : client->DescribeNodes(all, /*with_segments=*/false, kLookTimeout)) {
    if (!node.ok() || node->cluster() == 0) continue;
    auto roster = proto::RosterFromWire(node->roster());
    if (!roster.ok() || ++members[node->cluster()] <= most) continue;
    ++most;
    spec.formed = true;
    spec.id = ClusterId(node->cluster());
    spec.roster = *std::move(roster);
  }
  return {Connections(std::move(spec)), client, std::move(progress)};
}

}  // namespace hexad::control
