// For tests that write a ClusterPicture by hand: adds the health that a survey would have found.
#pragma once

#include <algorithm>

#include "launcher/look/unhealthy_copies.h"
#include "launcher/picture.h"

namespace hexad::launcher {

inline compute::PgHealth HealthOfPicture(PgPicture& pg, const ClusterPicture& cluster) {
  compute::PgHealth health;
  health.membership = pg.membership;
  health.members.resize(pg.membership.members.size());
  pg.segments.resize(pg.membership.members.size());
  for (int i = 0; i < std::ssize(pg.segments); ++i) {
    const auto node =
        std::ranges::find(cluster.nodes, pg.membership.members[i].node.value(), &NodePicture::id);
    if (node->state != NodeState::kUp || !pg.segments[i].whole) continue;
    pg.segments[i].health = node->disk_full ? CopyState::kFull : CopyState::kHealthy;
    health.members[i].all_copies = pg.segments[i].health;
    health.whole.Add(i);
  }
  return health;
}

// All volumes share the PGs of the first, as clones do.
inline ClusterPicture WithHealth(ClusterPicture cluster) {
  cluster.health = {};
  cluster.names_checked = true;
  for (NodePicture& node : cluster.nodes) {
    compute::NodeHealth& health = cluster.health.nodes[NodeId(node.id)];
    health.az = AzId(node.az);
    if (!node.founder) continue;
    node.seat = node.id;
    health.founder = true;
    health.seat = NodeId(node.id);
    health.votes = node.state == NodeState::kUp && !node.abstains;
    cluster.health.founders.push_back({health.seat, health.az, Incarnation(1)});
  }
  for (PgPicture& pg : cluster.volumes.front().pgs) {
    cluster.health.pgs.push_back(HealthOfPicture(pg, cluster));
  }
  for (VolumePicture& volume : cluster.volumes) volume.pgs = cluster.volumes.front().pgs;
  cluster.unhealthy = ListUnhealthyCopies(cluster);
  return cluster;
}

}  // namespace hexad::launcher
