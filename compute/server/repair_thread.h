// Runs a Repairer for as long as it lives (docs/internals/repair.md), and logs a line for each decision.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <thread>

#include "compute/host/compute_metrics.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/repairer.h"
#include "compute/server/empty_commits.h"
#include "compute/server/snapshot_keeper.h"

namespace hexad::compute {

class RepairThread {
 public:
  // With `needs_current_file`, it repairs nothing while the cluster file is outdated
  // (compute/io/cluster_file_check.h).
  RepairThread(std::shared_ptr<const ClusterNodes> nodes, RepairOptions options,
               RepairMetrics metrics, bool needs_current_file = false,
               Duration snapshot_period = kSnapshotPeriod);
  // Interrupts the turn that is under way.
  ~RepairThread();
  RepairThread(const RepairThread&) = delete;
  RepairThread& operator=(const RepairThread&) = delete;

 private:
  void Run();
  void Log(const RepairTurn& turn);

  const std::shared_ptr<const ClusterNodes> nodes_;
  const bool needs_current_file_;
  const std::shared_ptr<GrpcNodeCalls> calls_;
  Repairer repairer_;
  RepairMetrics metrics_;
  EmptyCommits empty_commits_;
  SnapshotKeeper snapshots_;
  std::set<std::string> troubles_;  // of the last turn: each is logged once
  std::thread thread_;
};

}  // namespace hexad::compute
