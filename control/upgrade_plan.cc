#include "control/upgrade_plan.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::control {
namespace {

std::string TooOldText(const std::string& who, const std::string& version, uint32_t target) {
  return absl::StrCat(who, " runs Hexad ", absl::CHexEscape(version),
                      ", which does not speak level ", target);
}

}  // namespace

const char* NameOf(UpgradeState state) {
  if (state == UpgradeState::kCurrent) return "current";
  return state == UpgradeState::kReady ? "ready" : "blocked";
}

// Callers describe themselves, so their text is escaped for the terminal.
std::string CallerText(const proto::Caller& caller) {
  const std::string& name = caller.volume.empty() ? caller.name : caller.volume;
  return absl::CHexEscape(absl::StrCat(name.starts_with(caller.kind) ? "" : caller.kind + " ", name,
                                       name.empty() ? "" : " ", "on ", caller.host));
}

UpgradePlan PlanUpgrade(const UpgradeView& view) {
  INVARIANT(!view.nodes.empty());
  UpgradePlan plan{.target = view.own.max_level};
  for (const NodeRelease& node : view.nodes) {
    plan.level = std::max(plan.level, node.level);
    plan.target = std::max({plan.target, node.level, node.max_level});
  }
  for (const proto::Caller& caller : view.callers) {
    plan.target = std::max(plan.target, caller.max_level);
  }
  if (std::ranges::all_of(view.nodes, [&](const NodeRelease& node) {
        return node.error.empty() && node.level == plan.target;
      })) {
    plan.state = UpgradeState::kCurrent;
    return plan;
  }
  for (const NodeRelease& node : view.nodes) {
    if (!node.error.empty()) {
      plan.blockers.push_back(absl::StrCat(node.id, " ", node.error));
    } else if (node.max_level < plan.target) {
      plan.blockers.push_back(TooOldText(node.id, node.version, plan.target));
    }
  }
  if (view.own.max_level < plan.target) {
    plan.blockers.push_back(TooOldText("this command", view.own.version, plan.target));
  }
  size_t idle_blockers = 0;
  for (const proto::Caller& caller : view.callers) {
    if (caller.max_level >= plan.target) continue;
    plan.blockers.push_back(TooOldText(CallerText(caller), caller.version, plan.target));
    if (!caller.connected) ++idle_blockers;
  }
  if (plan.blockers.empty()) plan.state = UpgradeState::kReady;
  plan.may_clear_by_itself = idle_blockers != 0 && idle_blockers == plan.blockers.size();
  return plan;
}

}  // namespace hexad::control
