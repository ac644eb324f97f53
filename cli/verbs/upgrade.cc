// hexad upgrade [--finish]: who runs which release, and the step that ends a rolling upgrade.
#include "control/upgrade.h"

#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <thread>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/interrupt.h"
#include "cli/table.h"
#include "cli/verbs/verbs.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using control::UpgradePlan;
using control::UpgradeState;
using control::UpgradeView;

nlohmann::ordered_json UpgradeJson(const UpgradeView& view, const UpgradePlan& plan) {
  using Json = nlohmann::ordered_json;
  const auto level_or_null = [](uint32_t level) { return level == 0 ? Json() : Json(level); };
  Json json = {{"state", NameOf(plan.state)}, {"level", level_or_null(plan.level)},
               {"target_level", plan.target}, {"blockers", plan.blockers},
               {"nodes", Json::array()},      {"callers", Json::array()}};
  for (const control::NodeRelease& node : view.nodes) {
    json["nodes"].push_back({{"id", node.id},
                             {"version", node.error.empty() ? Json(node.version) : Json()},
                             {"level", level_or_null(node.level)},
                             {"max_level", level_or_null(node.max_level)}});
  }
  for (const proto::Caller& caller : view.callers) {
    json["callers"].push_back({{"kind", caller.kind},
                               {"name", caller.name},
                               {"volume", caller.volume},
                               {"host", caller.host},
                               {"version", caller.version},
                               {"max_level", caller.max_level},
                               {"connected", caller.connected}});
  }
  return json;
}

void PrintReleases(const UpgradeView& view, const UpgradePlan& plan, bool colour) {
  Table table({{"PROCESS"}, {"VERSION"}, {"LEVEL", Align::kRight}, {"MAX LEVEL", Align::kRight}});
  const auto add = [&](const std::string& name, const std::string& version,
                       const std::string& level, uint32_t max_level) {
    const Colour age = max_level < plan.target ? Colour::kWarning : Colour::kNone;
    table.AddRow({name, {absl::CHexEscape(version), age}, level, {absl::StrCat(max_level), age}});
  };
  for (const control::NodeRelease& node : view.nodes) {
    if (node.error.empty()) {
      add("node " + node.id, node.version, absl::StrCat(node.level), node.max_level);
    } else {
      table.AddRow({"node " + node.id, {"unknown", Colour::kBad}, "", ""});
    }
  }
  for (const proto::Caller& caller : view.callers) {
    add(control::CallerText(caller), caller.version, "", caller.max_level);
  }
  add("this command", view.own.version, "", view.own.max_level);
  table.Print(std::cout, colour);
}

std::string NextUpgradeStep(const UpgradePlan& plan) {
  std::string finish = process::Command({"upgrade", "--finish"});
  if (plan.state == UpgradeState::kReady) return finish;
  if (plan.level == 0 || plan.level == plan.target) {
    return "start or replace the nodes that are missing; " + process::Command({"doctor"});
  }
  return absl::StrCat("run the new release everywhere, with ",
                      process::Command({"status", "--wait"}), " after each restart; then ", finish);
}

void SayUpgradeState(const Session& session, const UpgradePlan& plan) {
  if (plan.state == UpgradeState::kCurrent) {
    return session.Say(absl::StrCat("The cluster is at level ", plan.level,
                                    ", the highest that its processes speak. Nothing to finish."));
  }
  if (plan.level == 0) {
    session.Say("The cluster's level is unknown.");
  } else if (plan.level < plan.target) {
    session.Say(absl::StrCat("The cluster is at level ", plan.level, ". Until it rises to ",
                             plan.target, ", the previous release can be installed again."));
  } else {
    session.Say(absl::StrCat("The cluster is at level ", plan.level,
                             ", but not every node has confirmed it."));
  }
  for (const std::string& blocker : plan.blockers) session.Say("  " + blocker);
  session.Say("Next:  " + NextUpgradeStep(plan));
}

// A process that was just restarted into the new release is still listed under its old one.
UpgradeView LookPastExitedCallers(const Session& session, const control::Cluster& cluster) {
  constexpr process::Millis kLookAgain{500};
  const auto deadline = std::chrono::steady_clock::now() + control::kCallerCountsFor + kLookAgain;
  for (bool first = true;; first = false) {
    const bool last = std::chrono::steady_clock::now() >= deadline;
    UpgradeView view = control::LookAtReleases(cluster);
    if (last || Interrupted() || !PlanUpgrade(view).may_clear_by_itself) return view;
    if (first) session.Say("waiting up to 10 s to see whether the old callers have exited");
    std::this_thread::sleep_for(kLookAgain);
  }
}

absl::Status FinishUpgrade(const Session& session, const control::Cluster& cluster) {
  UpgradeView view = LookPastExitedCallers(session, cluster);
  if (Interrupted()) return absl::CancelledError("interrupted; the level has not changed");
  const UpgradePlan plan = PlanUpgrade(view);
  absl::Status result;
  if (plan.state == UpgradeState::kBlocked) {
    result = process::Refused({absl::StrCat("cannot finish the upgrade to level ", plan.target),
                               absl::StrJoin(plan.blockers, "; "), NextUpgradeStep(plan)});
  } else if (plan.state == UpgradeState::kCurrent) {
    SayUpgradeState(session, plan);
  } else {
    result = control::RaiseLevel(cluster, plan.target);
    if (session.json) view = control::LookAtReleases(cluster);
    if (result.ok()) {
      session.Say(absl::StrCat("The cluster is at level ", plan.target,
                               " now. The previous release can no longer be installed."));
    }
  }
  if (session.json) session.Print(UpgradeJson(view, PlanUpgrade(view)));
  return result;
}

absl::Status RunUpgrade(const Session& session, bool finish) {
  ASSIGN_OR_RETURN(const auto launcher, session.OpenCluster());
  const control::Cluster cluster = launcher.cluster();
  if (!cluster.spec().formed) {
    return process::Failed(
        absl::StatusCode::kFailedPrecondition,
        {"the cluster has no level", "it is not formed yet", process::Command({"up"})});
  }
  if (finish) return FinishUpgrade(session, cluster);
  const UpgradeView view = control::LookAtReleases(cluster);
  const UpgradePlan plan = PlanUpgrade(view);
  if (session.json) {
    session.Print(UpgradeJson(view, plan));
  } else {
    PrintReleases(view, plan, session.colour);
    SayUpgradeState(session, plan);
  }
  return absl::OkStatus();
}

}  // namespace

void AddUpgrade(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("upgrade", "Show each process's release, or finish a rolling upgrade");
  auto finish = std::make_shared<bool>(false);
  verb->add_flag("--finish", *finish,
                 "Raise the cluster's level; the previous release cannot run afterwards");
  verb->callback([&session, finish] {
    session.run = [&session, finish] { return RunUpgrade(session, *finish); };
  });
}

}  // namespace hexad::cli
