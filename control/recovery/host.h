// The port through which a recovery reaches everything but the storage nodes: their processes and
// directories, its own plan file, and the engine. The launcher and the simulator implement it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "backtrack/clone.h"
#include "compute/io/node_calls.h"
#include "control/recovery/plan.h"

namespace hexad::control {

// What the cluster's configuration says.
struct Deployment {
  ClusterId cluster;
  std::vector<quorum::RosterNode> roster;
  std::vector<std::pair<NodeId, AzId>> nodes = {};
  std::vector<NodeId> running = {};  // another node's address may lead to a copy of this cluster
  std::vector<std::string> volumes = {};
};

// Blocking. The caller may be killed during any call, and repeats it in its next run.
class RecoveryHost {
 public:
  virtual ~RecoveryHost() = default;

  virtual Deployment Describe() = 0;
  // Calls in the name of that cluster. Reports, fills and orders must reach nodes of any cluster.
  // Only the latest result may be used.
  virtual std::shared_ptr<compute::NodeCalls> Connect(
      ClusterId cluster, const std::vector<quorum::RosterNode>& roster) = 0;

  // Stops the node and gives it an empty directory. Returns where its data is kept, or "" if it had none.
  virtual absl::StatusOr<std::string> SetDataAside(const NodeId& node) = 0;
  // Starts those that are down. A node that cannot start is no error: it stays down.
  virtual absl::Status Start(const std::vector<NodeId>& nodes) = 0;
  // Durable and atomic.
  virtual absl::Status Store(const Plan& plan) = 0;

  // In the cluster of the latest Connect.
  virtual absl::Status Clone(const backtrack::CloneOptions& options) = 0;
  // Opens and closes a volume, and returns its VDL.
  virtual absl::StatusOr<Lsn> Open(const std::string& volume) = 0;

  virtual void Say(const std::string& line) = 0;
  // Called throughout long waits. An error ends the wait.
  virtual absl::Status Progress(uint64_t segments_rebuilt, uint64_t segments) = 0;
};

}  // namespace hexad::control
