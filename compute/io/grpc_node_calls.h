// NodeCalls over gRPC, with the process's clocks and its random device.
#pragma once

#include <memory>

#include "compute/io/cluster_nodes.h"
#include "compute/io/node_calls.h"

namespace hexad::compute {

class GrpcNodeCalls : public NodeCalls {
 public:
  explicit GrpcNodeCalls(std::shared_ptr<const ClusterNodes> nodes);

  // Ends every wait on port(), now and later. Any thread may call it.
  void Stop();

  ClusterId cluster() const override { return nodes_->id; }
  const std::vector<quorum::RosterNode>& founders() const override { return nodes_->roster; }
  // Reads the cluster file again.
  std::map<NodeId, AzId> Nodes() override;
  BlockingPort& port() override;
  CommitTime WallClock() override;
  uint64_t Random() override;
  bool stopped() const override;
  bool may_propose() const override { return nodes_->Require(proto::tls::Role::kWriter, "").ok(); }
  void Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) override;
  void ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration timeout,
                  Done<quorum::CopiesPage> done) override;
  void Vote(const NodeId& node, const BallotAsk& ask, Duration timeout,
            Done<RegisterVote> done) override;
  void ReadRegisters(const NodeId& node, const RegistersAsk& ask, Duration timeout,
                     Done<RegisterPage> done) override;
  void Fill(const NodeId& node, const quorum::FillAsk& ask, Duration timeout,
            Done<quorum::FillAnswer> done) override;
  void Order(const NodeId& node, const DiskOrder& order, Duration timeout,
             std::function<void(absl::Status)> done) override;

 private:
  class StoppablePort;

  const std::shared_ptr<const ClusterNodes> nodes_;
  const std::shared_ptr<StoppablePort> port_;
};

}  // namespace hexad::compute
