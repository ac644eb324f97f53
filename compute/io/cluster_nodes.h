// The nodes of one cluster as a client reaches them, and what they agreed on when it was formed:
// its id and its roster. Volumes and the name registers share it.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/blocking_port.h"
#include "compute/io/node_directory.h"
#include "compute/io/timer_thread.h"
#include "quorum/sets/membership.h"
#include "topology/topology.h"

namespace hexad::compute {

// Immutable once made, but for the directory: share freely between threads. A copy shares the
// channels.
struct ClusterNodes {
  // Asks nobody: the caller sets `id` and `roster`. The channels name no cluster.
  ClusterNodes(const topology::Topology& topology, std::shared_ptr<TimerThread> started,
               const proto::tls::Credentials* credentials = nullptr);

  ClusterId id;
  std::vector<quorum::RosterNode> roster;  // the founders
  std::shared_ptr<NodeDirectory> directory;
  std::shared_ptr<TimerThread> timer;
  std::shared_ptr<BlockingPort> port;

  // NOT_FOUND if the topology does not list the node.
  absl::StatusOr<std::shared_ptr<NodeChannel>> ChannelOf(const NodeId& node) const {
    return directory->Find(node);
  }
  // PERMISSION_DENIED if the nodes would refuse our certificate for `purpose`, which they do only
  // call by call.
  absl::Status Require(proto::tls::Role needed, const std::string& purpose) const;
};

// Asks every node of the topology who it is, until one that belongs to a cluster has answered and
// the rest had a moment to contradict it. If they belong to different clusters, the cluster of a
// majority of the topology's nodes counts. UNAVAILABLE if none answers in time; FAILED_PRECONDITION
// if all that answer are fresh, or if they differ and no cluster has that majority, or if
// our certificate is unusable or fits no node.
absl::StatusOr<std::shared_ptr<const ClusterNodes>> ConnectNodes(const topology::Topology& topology,
                                                                 Duration timeout);

}  // namespace hexad::compute
