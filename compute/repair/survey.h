// Collects what AssessHealth needs: the nodes' reports, the operators' orders and the names.
#pragma once

#include <map>
#include <memory>

#include "compute/io/node_calls.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/health.h"

namespace hexad::compute {

// Blocking; one caller at a time.
class ClusterSurvey {
 public:
  explicit ClusterSurvey(std::shared_ptr<NodeCalls> calls);

  // Waits a second at most for a node's report, and only a moment for a node that did not respond
  // the last time. What could not be read is absent from the view.
  ClusterView Take();

 private:
  class Laggards;

  ClusterView TakeOnce();
  std::map<NodeId, quorum::DiskReport> AskForReports(const std::map<NodeId, AzId>& nodes);

  const std::shared_ptr<NodeCalls> calls_;
  RegisterClient registers_;
  const std::shared_ptr<Laggards> laggards_;
};

}  // namespace hexad::compute
