// Looks at the cluster, and carries out the plans of a RepairWatch (docs/internals/repair.md). Every
// hexad-compute runs one, and so do the verbs that repair. Many may run at once, and any may die at any
// point: each step may be repeated, and registers decide between them.
//
// Blocking; one caller at a time. It uses nothing but its NodeCalls.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/node_calls.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/expiry_planner.h"
#include "compute/repair/core/repair_watch.h"
#include "compute/repair/register_compactor.h"
#include "compute/repair/survey.h"

namespace hexad::compute {

struct RepairState {
  ClusterView view;
  ClusterHealth health;
  RepairPlan plan;

  // Every PG is whole, no step is due, and nothing waits but for nodes of other clusters.
  bool AllIsWell() const;
};

struct TakenStep {
  RepairStep step;
  // ABORTED: another decider was first, and its membership was installed instead.
  absl::Status status;
};

struct RepairTurn {
  RepairState state;  // before the steps
  std::vector<TakenStep> taken;
  Duration pause;            // until the next turn is due
  absl::Status expiry = {};  // of ordering the nodes to expire history
  absl::Status compaction = {};
  std::vector<std::string> need_commit = {};  // see ExpiryPlanner; the caller makes these commits
};

class Repairer {
 public:
  explicit Repairer(std::shared_ptr<NodeCalls> calls, RepairOptions options = {});

  // Changes nothing.
  RepairState Look();
  // The state if the orders were these; they are not stored. For --dry-run, which may also edit `view`.
  RepairState Suppose(ClusterView view, NodeOrders orders) const;
  // Looks, and carries out one plan.
  RepairTurn Turn();

  // Stores what `edit` makes of the orders, and returns it; or the error of `edit`, or UNAVAILABLE.
  // `edit` may run more than once, also on its own result. Empty orders and past holds are dropped.
  absl::StatusOr<NodeOrders> ChangeOrders(const std::function<absl::Status(NodeOrders&)>& edit);
  // The same for the spread order.
  absl::Status ChangeSpread(const std::function<absl::Status(std::optional<SpreadOrder>&)>& edit);

 private:
  std::vector<RepairStep> StuckOnesLast(std::vector<RepairStep> steps);
  absl::Status Decide(const DecideStep& step);
  absl::Status Finish(const FinishOrderStep& step);
  absl::Status Advance(const SpreadStep& step);
  absl::Status Expire(const RepairState& state);
  Duration PauseAfter(const RepairTurn& turn);

  const std::shared_ptr<NodeCalls> calls_;
  RegisterClient registers_;
  RepairWatch watch_;
  ExpiryPlanner expiry_;
  RegisterCompactor compactor_;
  ClusterSurvey survey_;
  std::vector<std::string> last_steps_;  // of the last turn, described
  std::vector<std::string> stuck_;       // steps that ended a turn, described; the latest last
};

}  // namespace hexad::compute
