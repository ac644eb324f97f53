// Takes and drops snapshots as a SnapshotPlanner says (compute/repair/core/snapshot_planner.h). A clone can
// take seconds, so it has a thread of its own.
//
// Every repairer runs one. They choose the same names, so the registers let only one of them succeed.
#pragma once

#include <map>
#include <memory>
#include <stop_token>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/host/cluster_client.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/core/snapshot_planner.h"

namespace hexad::compute {

class SnapshotKeeper {
 public:
  SnapshotKeeper(const std::shared_ptr<const ClusterNodes>& nodes, Duration period);

  // The repairer's survey tells which volumes have changed, and whether the disks fill up.
  void Observe(const ClusterView& view);

 private:
  struct Observed {
    std::map<TimelineId, Lsn> committed;
    bool has_scarce_disk = false;
  };

  void Run(const std::stop_token& stop);
  absl::Status Turn(const Observed& observed, const std::stop_token& stop);
  absl::StatusOr<SnapshotFacts> GatherFacts(const Observed& observed);
  absl::Status Take(SnapshotPlan::Take take);

  const Duration period_;
  ClusterClient cluster_;
  const std::shared_ptr<GrpcNodeCalls> calls_;
  RegisterClient registers_;
  SnapshotPlanner planner_;
  absl::Mutex mutex_;
  Observed observed_ ABSL_GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace hexad::compute
