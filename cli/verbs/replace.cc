// hexad replace NODE [--by NODE] [--cancel] [--force]: other nodes of its AZ take a node's segments.
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/data_folders.h"
#include "cli/report.h"
#include "cli/verbs/costs.h"
#include "cli/verbs/repairs.h"
#include "cli/verbs/verbs.h"
#include "launcher/look.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using control::Move;

const char* VerbOfMove(const Move& move) {
  return move.kind == Move::Kind::kDrain ? "drain" : "replace";
}

std::string MoveText(const Move& move, const control::RepairCost& cost,
                     const launcher::ClusterRecord& record) {
  if (cost.pgs == 0) return move.node + " holds no segments";
  return absl::StrCat(cost.to.empty() ? "another node" : absl::StrJoin(cost.to, " or "), " copies ",
                      CopyText(cost, record));
}

// A move takes no copy away, so each volume can lose as much meanwhile as it can now.
void DescribeMove(const Session& session, launcher::Launcher& launcher, const Move& move,
                  const control::RepairCost& cost) {
  const launcher::Costs costs{.volumes =
                                  control::CostOfLosing(launcher::CollectStatus(launcher), {})};
  if (session.json) {
    session.Add("volumes_after", CostsJson(costs).at("volumes_after"));
    return;
  }
  std::cout << "would " << VerbOfMove(move) << " " << move.node << ": "
            << MoveText(move, cost, launcher.record()) << "\n";
  PrintCosts(costs, {"each copy is kept until its replacement has caught up"});
  PrintRefusal(cost);
}

absl::Status RunCancel(const Session& session, LockedCluster& cluster, const Move& move,
                       const RepairFlags& flags) {
  const std::string request = absl::StrCat("request to ", VerbOfMove(move), " ", move.node);
  Cancellation order{
      .what = "the " + request,
      .is_ordered = [&](const auto& now) { return control::IsOrdered(now, move); },
      .if_not_ordered = {"nothing to cancel: there is no " + request,
                         "an automatic replacement is cancelled when the node returns",
                         process::Command({"status"})},
      .cancel = [&](control::Repairs& repairs) { return control::CancelMove(repairs, move); },
      .done = move.node + " keeps its other segments"};
  if (launcher::ProcessState::kUp != cluster.launcher->StateOf(move.node)) {
    order.why_not_wait = move.node + " is not up: rebuilds in progress continue until it returns";
  }
  return RunCancellation(session, cluster, order, flags);
}

absl::Status OrderReplacement(const launcher::Launcher& launcher, const std::string& node) {
  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(launcher.cluster()));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  const Move move{.node = node};
  const control::RepairCost cost = control::PlanMove(repairs, now, move);
  RETURN_IF_ERROR(cost.Check(false));
  if (cost.pgs == 0 && !cost.moves_vote) return absl::NotFoundError("it holds no segments");
  return control::OrderMove(repairs, now, move).status();
}

}  // namespace

absl::Status RunMove(const Session& session, const Move& move, const RepairFlags& flags) {
  ASSIGN_OR_RETURN(auto cluster, LockCluster(session));
  launcher::Launcher& launcher = *cluster.launcher;
  absl::Status known = control::CheckIsNode(launcher.cluster(), move.node);
  if (known.ok() && !move.by.empty()) known = control::CheckIsNode(launcher.cluster(), move.by);
  if (!known.ok()) return known;
  if (session.json) {
    session.Print({{"action", VerbOfMove(move)}, {"node", move.node}, {"dry_run", flags.dry_run}});
  }
  if (flags.cancel) return RunCancel(session, cluster, move, flags);

  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(launcher.cluster()));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  const control::RepairCost cost = control::PlanMove(repairs, now, move);
  if (session.json) {
    const nlohmann::ordered_json fields = RepairJson(cost, launcher.record());
    for (const auto& [field, value] : fields.items()) session.Add(field, value);
    session.Add("to", cost.to);
    session.Add("moves_vote", cost.moves_vote);
  }
  if (flags.dry_run) {
    DescribeMove(session, launcher, move, cost);
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(cost.Check(flags.force));
  session.Say(MoveText(move, cost, launcher.record()));
  if (const compute::NodeHealth& node = now.health.nodes.at(NodeId(move.node)); node.founder) {
    session.Say(
        cost.moves_vote
            ? absl::StrCat("the vote of ", move.node, " moves to another node")
            : absl::StrCat(move.node,
                           " keeps its vote, because no other node can take it.  Add one: ",
                           process::Command({"node", "add", "ID", "--az", node.az.value()})));
  }
  if (cost.pgs == 0 && !cost.moves_vote && move.kind == Move::Kind::kReplace) {
    if (session.json) session.Add("finished", true);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto goal, control::OrderMove(repairs, now, move));
  const InterruptMessage message(cost.stuck ? "interrupted" : repairs.InterruptedText());
  cluster.lock.reset();
  if (flags.no_wait || cost.stuck) {
    LeaveRepair(session, launcher, cost);
    return absl::OkStatus();
  }
  return AwaitRepair(
      session, repairs, goal,
      move.node + (move.kind == Move::Kind::kDrain ? " is drained" : " is replaced"));
}

nlohmann::ordered_json ReplaceStoppedStores(const Session& session,
                                            const launcher::Launcher& launcher) {
  nlohmann::ordered_json stopped = nlohmann::ordered_json::array();
  for (const launcher::NodeRecord& node : launcher.record().nodes) {
    if (launcher.StateOf(node.id) != launcher::ProcessState::kDown) continue;
    if (WhyRefused(launcher, node.id).empty()) continue;
    const absl::Status ordered = OrderReplacement(launcher, node.id);
    const std::string next =
        absl::StrCat("verify its data: ", process::Command({"doctor", "--accept", node.id}),
                     "; or rebuild it: ", process::Command({"wipe", node.id}));
    session.Say(absl::StrCat(
        node.id, "'s store has failed permanently, and ",
        ordered.ok() ? "other nodes take its segments" : process::ProblemOf(ordered).what,
        ".  Next: ", next));
    stopped.push_back({{"node", node.id}, {"replaced", ordered.ok()}, {"next", next}});
  }
  return stopped;
}

void AddReplace(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("replace", "Move a lost node's segments to other nodes in its zone");
  auto move = std::make_shared<Move>();
  auto flags = std::make_shared<RepairFlags>();
  verb->add_option("NODE", move->node, "Node to replace")->required();
  CLI::Option* by = verb->add_option(
      "--by", move->by, "Node that receives the segments (default: any in the same zone)");
  verb->add_flag("--cancel", flags->cancel, "Cancel the replacement")->excludes(by);
  AddRepairFlags(*verb, *flags, "Proceed even if the node is healthy or a volume has no quorum");
  verb->callback([&session, move, flags] {
    session.run = [&session, move, flags] { return RunMove(session, *move, *flags); };
  });
}

}  // namespace hexad::cli
