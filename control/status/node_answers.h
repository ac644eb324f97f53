// What the nodes answered to one look. A process that looks several times a second keeps the answers,
// because asking costs it and the nodes far more than anything else in a look.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "compute/repair/repairer.h"
#include "control/admin_client.h"
#include "control/cluster.h"
#include "control/server_register.h"
#include "control/status/picture.h"

namespace hexad::compute {
struct ClusterNodes;
}

namespace hexad::control {

struct NodeAnswers {
  // Asks the nodes whose processes run. Descriptions that are younger than a second are kept, unless a
  // process has started, stopped or ended. Names are kept longer while they fit the segments.
  void Update(const Cluster& cluster, const std::vector<NodePicture>& nodes,
              process::Millis patience);

  AdminClient::Descriptions said;  // as the spec's nodes
  AdminClient::Names names;
  compute::RepairState survey;                // empty until the cluster is formed
  std::set<std::string> deleted;              // nodes that run without their directory
  std::map<std::string, ServerSpec> servers;  // by volume; only without a supervisor
  std::string servers_error;                  // why `servers` is unknown
  std::vector<std::string> errors;            // why the survey is incomplete
  JobsPicture jobs;

  std::vector<std::pair<uint64_t, NodeState>> processes;  // with Supervisor::InstanceOf
  std::chrono::steady_clock::time_point described_at;
  std::chrono::steady_clock::time_point named_at;
  std::shared_ptr<compute::ClusterNodes> channels;  // to the nodes `connected`
  std::vector<std::string> connected;
};

}  // namespace hexad::control
