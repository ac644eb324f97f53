#include "control/upgrade.h"

#include <grpcpp/channel.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "control/ask_all.h"
#include "control/callers.h"
#include "process/messages/explain.h"

namespace hexad::control {
namespace {

constexpr process::Millis kDescribeReleaseTimeout{3'000};
constexpr process::Millis kRunningReleaseTimeout{500};
constexpr process::Millis kRaiseLevelTimeout{30'000};
constexpr process::Millis kNewNodesTimeout{10'000};

NodeRelease ReleaseOfNode(const std::string& id, const absl::StatusOr<v1::NodeDescription>& said,
                          ClusterId cluster) {
  if (!said.ok()) return {id, absl::StrCat("gives no version (", said.status().message(), ")")};
  if (said->node() != id) return {id, "is not at its address: another node responds there"};
  if (said->cluster() != cluster.value()) return {id, "has not joined this cluster"};
  return {
      .id = id, .version = said->version(), .level = said->level(), .max_level = said->max_level()};
}

}  // namespace

UpgradeView LookAtReleases(const Cluster& cluster) {
  const ClusterSpec& spec = cluster.spec();
  const std::vector<bool> all(spec.topology.nodes.size(), true);
  const auto said =
      cluster.client().DescribeNodes(all, /*with_segments=*/false, kDescribeReleaseTimeout);
  UpgradeView view{{}, MergeCallers(said, spec.id), proto::ThisRelease()};
  for (size_t i = 0; i < said.size(); ++i) {
    const std::string& id = spec.topology.nodes[i].id.value();
    const bool down = cluster.StateOf(id) == ProcessState::kDown;
    view.nodes.push_back(down ? NodeRelease{id, "is down"} : ReleaseOfNode(id, said[i], spec.id));
  }
  // Nodes remember a volume's last mount for much longer.
  std::erase_if(view.callers, [](const proto::Caller& caller) {
    return std::cmp_greater_equal(caller.idle_ms, kCallerCountsFor.count());
  });
  return view;
}

absl::Status RaiseLevel(const Cluster& cluster, uint32_t level) {
  const std::vector<topology::TopologyNode>& nodes = cluster.spec().topology.nodes;
  std::vector<std::unique_ptr<v1::NodeService::Stub>> stubs;
  std::vector<bool> running;
  for (const topology::TopologyNode& node : nodes) {
    stubs.push_back(v1::NodeService::NewStub(cluster.ToNode(node)));
    running.push_back(cluster.StateOf(node.id.value()) != ProcessState::kDown);
  }
  v1::RaiseLevelRequest request;
  request.set_cluster(cluster.spec().id.value());
  request.set_level(level);
  const auto answers = AskAll<v1::RaiseLevelRequest, v1::OrderTaken>(
      nodes.size(), running, request, kRaiseLevelTimeout,
      [&stubs](size_t i, auto* context, auto* ask, auto* answer, auto done) {
        stubs[i]->async()->RaiseLevel(context, ask, answer, std::move(done));
      });
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (answers[i].ok()) continue;
    return process::Failed(
        answers[i].status().code(),
        {absl::StrCat(nodes[i].id.value(), " has not stored level ", level,
                      "; other nodes may have, so do not roll back"),
         std::string(answers[i].status().message()),
         "remove the cause, and repeat " + process::Command({"upgrade", "--finish"})});
  }
  return absl::OkStatus();
}

absl::Status RaiseNewCluster(const Cluster& cluster) {
  UpgradeView view;
  const auto all_respond = [&]() -> absl::StatusOr<bool> {
    view = LookAtReleases(cluster);
    return std::ranges::all_of(view.nodes, &std::string::empty, &NodeRelease::error);
  };
  absl::Status waited = process::WaitUntil(
      {"the nodes", kNewNodesTimeout, "", cluster.progress().interrupted}, all_respond);
  if (absl::IsCancelled(waited)) return waited;
  const UpgradePlan plan = PlanUpgrade(view);
  if (plan.state == UpgradeState::kReady) return RaiseLevel(cluster, plan.target);
  if (plan.state == UpgradeState::kBlocked) {
    cluster.progress().say(absl::StrCat("the cluster stays at level ", plan.level, ", because ",
                                        plan.blockers.front(),
                                        ".  Later: ", process::Command({"upgrade", "--finish"})));
  }
  return absl::OkStatus();
}

absl::Status RequireUserFilter(const Cluster& cluster, const std::string& what) {
  std::vector<bool> running;
  for (const topology::TopologyNode& node : cluster.spec().topology.nodes) {
    running.push_back(cluster.StateOf(node.id.value()) == ProcessState::kUp);
  }
  for (const auto& node :
       cluster.client().DescribeNodes(running, /*with_segments=*/false, kRunningReleaseTimeout)) {
    if (!node.ok() || node->version() != "0.2.0") continue;  // as 0.3.0 calls itself
    return process::Refused(
        {what,
         node->node() + " still runs Hexad 0.3.0, whose databases admit every user of this machine",
         absl::StrCat(process::Command({"down"}), " && ", process::Command({"up"}))});
  }
  return absl::OkStatus();
}

}  // namespace hexad::control
