// Opens every connection from control/, the launcher and the CLI to a cluster, so credentials have
// one place to go. Each call opens new channels, which the caller owns.
// Immutable and cheap to copy.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster_spec.h"
#include "control/supervisor.h"
#include "quorum/base/instant.h"
#include "topology/address.h"

namespace grpc {
class Channel;
}

namespace hexad::compute {
class Cluster;
struct ClusterNodes;
class NodeCalls;
}  // namespace hexad::compute

namespace hexad::proto::tls {
class Credentials;
}

namespace hexad::control {

class Connections {
 public:
  explicit Connections(ClusterSpec spec, std::shared_ptr<const Supervisor> supervisor = nullptr);

  const ClusterSpec& spec() const { return *spec_; }
  const Supervisor* supervisor() const { return supervisor_.get(); }  // may be null
  // Without a supervisor, kUp for every process in the spec: only a call can tell more.
  ProcessState StateOf(const std::string& process) const;

  // Of the topology's TLS directory; null without one. If it is unusable, the calls below that return
  // a status fail with this error, and every server with TLS rejects the other channels.
  const absl::StatusOr<const proto::tls::Credentials*>& credentials() const { return credentials_; }

  // These wait for the nodes to agree on their cluster. UNAVAILABLE if all are down.
  absl::StatusOr<std::unique_ptr<compute::Cluster>> ConnectEngine() const;
  // The result's WallClock() is ours plus `clock_offset_us` (node_clocks.h).
  absl::StatusOr<std::shared_ptr<compute::NodeCalls>> ConnectNodes(
      int64_t clock_offset_us = 0) const;
  // Does not consult the supervisor, so a recovery can use it.
  absl::StatusOr<std::unique_ptr<compute::Cluster>> ConnectEngineUnchecked(Duration timeout) const;

  // These connect at the first call, even to a process that is down.
  absl::StatusOr<std::shared_ptr<compute::ClusterNodes>> ToNodes(
      std::vector<topology::TopologyNode> nodes) const;
  // With `cluster`, a node of any other cluster rejects the calls.
  std::shared_ptr<grpc::Channel> ToNode(const topology::TopologyNode& node,
                                        ClusterId cluster = ClusterId()) const;
  std::shared_ptr<grpc::Channel> ToCompute(const ComputeRecord& compute) const;
  std::shared_ptr<grpc::Channel> ToMount(const topology::HostPort& address) const;

 private:
  absl::Status CheckSomeNodeRuns() const;

  std::shared_ptr<const ClusterSpec> spec_;
  std::shared_ptr<const Supervisor> supervisor_;
  absl::StatusOr<const proto::tls::Credentials*> credentials_;
};

}  // namespace hexad::control
