// hexad node spread [--dry-run] [--no-wait] [--cancel]: evens out the segments of each zone's nodes.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/verbs/repairs.h"
#include "compute/repair/core/segment_balance.h"
#include "control/repair/spreading.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::Status RunSpreadCancel(const Session& session, LockedCluster& cluster,
                             const RepairFlags& flags) {
  const Cancellation order{
      .what = "spreading",
      .is_ordered = [](const auto& now) { return now.view.spread.has_value(); },
      .if_not_ordered = {"nothing to cancel: spreading is not running", "",
                         process::Command({"status"})},
      .cancel = control::CancelSpreading,
      .done = "no move is running"};
  return RunCancellation(session, cluster, order, flags);
}

void PrintSpreadPlan(const Session& session, const compute::RepairState& now,
                     const control::SpreadPlan& plan, const launcher::ClusterRecord& record) {
  nlohmann::ordered_json nodes = nlohmann::ordered_json::array();
  Table table({{"NODE"}, {"AZ"}, {"SEGMENTS", Align::kRight}, {"PLANNED", Align::kRight}});
  for (const launcher::NodeRecord& node : record.nodes) {
    const NodeId id(node.id);
    if (!plan.nodes.contains(id)) {
      const auto health = now.health.nodes.find(id);
      const bool up =
          health != now.health.nodes.end() && health->second.state == compute::NodeState::kUp;
      if (!up) session.Say(node.id + " is not up, and does not take part");
      continue;
    }
    const size_t before = plan.before.at(id);
    const size_t after = plan.after.at(id);
    nodes.push_back({{"node", node.id}, {"az", node.az}, {"segments", before}, {"planned", after}});
    table.AddRow({node.id, node.az, Thousands(before), Thousands(after)});
  }
  if (!session.json) return table.Print(std::cout, /*colour=*/false);
  const nlohmann::ordered_json fields = RepairJson(plan.cost, record);
  for (const auto& [field, value] : fields.items()) session.Add(field, value);
  session.Add("nodes", nodes);
}

void ReportSpreadResult(const Session& session, size_t without_space) {
  session.Say(without_space == 0 ? "the nodes of each zone differ by at most one segment"
                                 : absl::StrCat("the emptier nodes lack space for another ",
                                                Count(without_space, "segment")));
}

absl::Status FollowSpreading(const Session& session, control::Repairs& repairs,
                             const control::SpreadPlan& plan) {
  Progress progress("spreading", "segments", session.progress);
  const std::string interrupted =
      "interrupted; spreading continues while a compute runs.  Stop it: " +
      process::Command({"node", "spread", "--cancel"});
  const InterruptMessage message(interrupted);
  compute::SpreadStatus last;
  const auto state = control::AwaitSpreading(repairs, [&](const compute::SpreadStatus& status) {
    if (status.node != last.node && status.node != NodeId()) session.Say(Describe(status));
    last = status;
    const size_t all = plan.cost.pgs + plan.without_space;
    progress.Set(std::min(all - std::min(all, status.moves_left), plan.cost.pgs), plan.cost.pgs);
  });
  if (session.json) session.Add("finished", false);
  if (absl::IsCancelled(state.status())) return absl::CancelledError(interrupted);
  if (!state.ok()) return state.status();
  const compute::SegmentBalance balance(state->view, state->health, plan.nodes);
  if (balance.NextMove().has_value()) {
    return process::Failed(absl::StatusCode::kAborted,
                           {"spreading ended, and the zones are not even",
                            "another command cancelled it, or a volume has just grown",
                            process::Command({"node", "spread"})});
  }
  if (session.json) session.Add("finished", true);
  ReportSpreadResult(session, balance.MovesLeft());
  return absl::OkStatus();
}

}  // namespace

absl::Status RunSpread(const Session& session, const RepairFlags& flags) {
  ASSIGN_OR_RETURN(auto cluster, LockCluster(session));
  launcher::Launcher& launcher = *cluster.launcher;
  if (session.json) session.Print({{"action", "spread"}, {"dry_run", flags.dry_run}});
  if (flags.cancel) return RunSpreadCancel(session, cluster, flags);

  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(launcher.cluster()));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  const control::SpreadPlan plan = control::PlanSpreading(launcher.cluster(), now);
  PrintSpreadPlan(session, now, plan, launcher.record());
  if (plan.cost.pgs == 0 && (flags.dry_run || !now.view.spread.has_value())) {
    if (session.json) session.Add("finished", true);
    ReportSpreadResult(session, plan.without_space);
    return absl::OkStatus();
  }
  const std::string moves = absl::StrCat(Count(plan.cost.pgs, "segment"), " (",
                                         Bytes(plan.cost.bytes), "), one at a time");
  if (flags.dry_run) {
    session.Say("would move " + moves);
    if (plan.without_space != 0) ReportSpreadResult(session, plan.without_space);
    if (!session.json) PrintRefusal(plan.cost);
    return absl::OkStatus();
  }
  if (!plan.cost.impossible.ok()) return plan.cost.impossible;
  RETURN_IF_ERROR(control::StartSpreading(repairs, plan.nodes));
  cluster.lock.reset();
  session.Say("moving " + moves);
  if (!flags.no_wait) return FollowSpreading(session, repairs, plan);
  if (session.json) session.Add("finished", false);
  session.Say("spreading continues while a compute runs.  Watch it: " +
              process::Command({"status", "--watch"}));
  return absl::OkStatus();
}

}  // namespace hexad::cli
