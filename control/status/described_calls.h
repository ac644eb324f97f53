// NodeCalls for the health survey of Look, which has just asked every node to describe
// itself. It reuses those responses, and does not wait again for a node that gave none.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "compute/io/grpc_node_calls.h"

namespace hexad::control {

class DescribedCalls final : public compute::GrpcNodeCalls {
 public:
  // `responding` has channels only to the nodes in `reports`, so calls to others fail at once.
  DescribedCalls(std::shared_ptr<const compute::ClusterNodes> responding,
                 std::map<NodeId, AzId> all, std::map<NodeId, quorum::DiskReport> reports,
                 std::optional<int64_t> clock_us)
      : GrpcNodeCalls(std::move(responding)),
        all_(std::move(all)),
        clock_us_(clock_us),
        reports_(std::move(reports)) {}

  CommitTime WallClock() override {
    return clock_us_ ? CommitTime(*clock_us_) : GrpcNodeCalls::WallClock();
  }

  std::map<NodeId, AzId> Nodes() override { return all_; }

  // A survey that asks twice wants a newer report.
  void Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) override {
    absl::ReleasableMutexLock lock(&mutex_);
    auto known = reports_.extract(node);
    lock.Release();
    if (known.empty()) return GrpcNodeCalls::Report(node, timeout, std::move(done));
    done(std::move(known.mapped()));
  }

 private:
  const std::map<NodeId, AzId> all_;
  const std::optional<int64_t> clock_us_;  // the median of those in the responses
  absl::Mutex mutex_;
  std::map<NodeId, quorum::DiskReport> reports_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::control
