#include "control/connections.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/engine.h"
#include "compute/io/grpc_node_calls.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/channel.h"
#include "proto/tls/credentials.h"

namespace hexad::control {
namespace {

constexpr Duration kConnectTimeout = Duration::Seconds(5);

class OffsetClockCalls final : public compute::GrpcNodeCalls {
 public:
  OffsetClockCalls(std::shared_ptr<const compute::ClusterNodes> nodes, int64_t offset_us)
      : GrpcNodeCalls(std::move(nodes)), offset_us_(offset_us) {}

  CommitTime WallClock() override {
    return CommitTime(GrpcNodeCalls::WallClock().value() + offset_us_);
  }

 private:
  const int64_t offset_us_;
};

absl::Status NodesUnreachable(const absl::Status& cause) {
  return process::Failed(cause.code(), {"cannot reach the cluster's storage nodes",
                                        std::string(cause.message()), process::Command({"up"})});
}

proto::ConnectTimeout ConnectTimeoutFor(ProcessState peer) {
  return peer == ProcessState::kPaused ? proto::ConnectTimeout::kShort
                                       : proto::ConnectTimeout::kLong;
}

}  // namespace

Connections::Connections(ClusterSpec spec, std::shared_ptr<const Supervisor> supervisor)
    : spec_(std::make_shared<ClusterSpec>(std::move(spec))),
      supervisor_(std::move(supervisor)),
      credentials_(proto::tls::Credentials::Open(spec_->topology.tls_dir)) {}

ProcessState Connections::StateOf(const std::string& process) const {
  if (supervisor_ != nullptr) return supervisor_->StateOf(process);
  const bool listed = spec_->topology.Find(NodeId(process)) != nullptr ||
                      std::ranges::count(spec_->computes, process, &ComputeRecord::id) != 0;
  return listed ? ProcessState::kUp : ProcessState::kDown;
}

absl::Status Connections::CheckSomeNodeRuns() const {
  for (const topology::TopologyNode& node : spec_->topology.nodes) {
    if (StateOf(node.id.value()) != ProcessState::kDown) return absl::OkStatus();
  }
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the cluster in ", spec_->source, " is down"), "", process::Command({"up"})});
}

absl::StatusOr<std::unique_ptr<compute::Cluster>> Connections::ConnectEngine() const {
  if (supervisor_ != nullptr) {
    RETURN_IF_ERROR(supervisor_->CheckNotRecovering());
  }
  RETURN_IF_ERROR(CheckSomeNodeRuns());
  auto engine = ConnectEngineUnchecked(kConnectTimeout);
  if (!engine.ok()) return NodesUnreachable(engine.status());
  return engine;
}

absl::StatusOr<std::unique_ptr<compute::Cluster>> Connections::ConnectEngineUnchecked(
    Duration timeout) const {
  return compute::Cluster::Connect(spec_->topology, timeout);
}

absl::StatusOr<std::shared_ptr<compute::NodeCalls>> Connections::ConnectNodes(
    int64_t clock_offset_us) const {
  RETURN_IF_ERROR(CheckSomeNodeRuns());
  const auto nodes = compute::ConnectNodes(spec_->topology, kConnectTimeout);
  if (!nodes.ok()) return NodesUnreachable(nodes.status());
  return std::shared_ptr<compute::NodeCalls>(
      std::make_shared<OffsetClockCalls>(*nodes, clock_offset_us));
}

absl::StatusOr<std::shared_ptr<compute::ClusterNodes>> Connections::ToNodes(
    std::vector<topology::TopologyNode> nodes) const {
  if (!credentials_.ok()) return credentials_.status();
  ASSIGN_OR_RETURN(auto timer, compute::TimerThread::Start());
  topology::Topology subset;  // without the file, from which the other nodes would be read
  subset.nodes = std::move(nodes);
  return std::make_shared<compute::ClusterNodes>(subset, std::move(timer), *credentials_);
}

std::shared_ptr<grpc::Channel> Connections::ToNode(const topology::TopologyNode& node,
                                                   ClusterId cluster) const {
  return proto::ConnectToNode(
      node.address, node.id, [cluster] { return cluster; }, credentials_.value_or(nullptr),
      ConnectTimeoutFor(StateOf(node.id.value())));
}

std::shared_ptr<grpc::Channel> Connections::ToCompute(const ComputeRecord& compute) const {
  return proto::Connect(compute.address, credentials_.value_or(nullptr), proto::tls::kComputeServer,
                        ConnectTimeoutFor(StateOf(compute.id)));
}

std::shared_ptr<grpc::Channel> Connections::ToMount(const topology::HostPort& address) const {
  // The explicit scheme keeps an announced host such as "unix" from selecting another one.
  return proto::Connect(absl::StrCat("dns:///", address.host, ":", address.port),
                        credentials_.value_or(nullptr), proto::tls::kMountServer,
                        proto::ConnectTimeout::kLong);
}

}  // namespace hexad::control
