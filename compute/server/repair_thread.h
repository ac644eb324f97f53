// Runs a Repairer for as long as it lives (docs/repair.md), and logs a line for each decision.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <thread>

#include "compute/host/compute_metrics.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/repairer.h"

namespace hexad::compute {

class RepairThread {
 public:
  RepairThread(std::shared_ptr<const ClusterNodes> nodes, RepairOptions options,
               RepairMetrics metrics);
  // Interrupts the turn that is under way.
  ~RepairThread();
  RepairThread(const RepairThread&) = delete;
  RepairThread& operator=(const RepairThread&) = delete;

 private:
  void Run();
  void Log(const RepairTurn& turn);

  const std::shared_ptr<GrpcNodeCalls> calls_;
  Repairer repairer_;
  RepairMetrics metrics_;
  std::set<std::string> troubles_;  // of the last turn: each is logged once
  std::thread thread_;
};

}  // namespace hexad::compute
