// For tests that write a ClusterStatus by hand: adds the health that a survey would have found.
#pragma once

#include <algorithm>

#include "control/status/picture.h"
#include "control/status/unhealthy_copies.h"

namespace hexad::launcher {

inline compute::PgHealth HealthOfPicture(control::PgPicture& pg,
                                         const control::ClusterStatus& cluster) {
  compute::PgHealth health;
  health.membership = pg.membership;
  health.members.resize(pg.membership.members.size());
  pg.segments.resize(pg.membership.members.size());
  for (int i = 0; i < std::ssize(pg.segments); ++i) {
    const auto node = std::ranges::find(cluster.nodes, pg.membership.members[i].node.value(),
                                        &control::NodePicture::id);
    if (node->state != control::NodeState::kUp || !pg.segments[i].whole) continue;
    pg.segments[i].health =
        node->disk_full ? control::CopyState::kFull : control::CopyState::kHealthy;
    health.members[i].all_copies = pg.segments[i].health;
    health.whole.Add(i);
  }
  return health;
}

// All volumes share the PGs of the first, as clones do.
inline control::ClusterStatus WithHealth(control::ClusterStatus cluster) {
  cluster.health = {};
  cluster.names_checked = true;
  for (control::NodePicture& node : cluster.nodes) {
    compute::NodeHealth& health = cluster.health.nodes[NodeId(node.id)];
    health.az = AzId(node.az);
    if (!node.founder) continue;
    node.seat = node.id;
    health.founder = true;
    health.seat = NodeId(node.id);
    health.votes = node.state == control::NodeState::kUp && !node.abstains;
    cluster.health.founders.push_back({health.seat, health.az, Incarnation(1)});
  }
  for (control::PgPicture& pg : cluster.volumes.front().pgs) {
    cluster.health.pgs.push_back(HealthOfPicture(pg, cluster));
  }
  for (control::VolumePicture& volume : cluster.volumes) volume.pgs = cluster.volumes.front().pgs;
  cluster.unhealthy = control::ListUnhealthyCopies(cluster);
  return cluster;
}

}  // namespace hexad::launcher
