// What a fault would cost, for people and for programs; shared by the verbs that hurt something.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "launcher/link_plan.h"
#include "launcher/plan.h"

namespace hexad::cli {

// What a fault costs, in one sentence, which the command line and a console share.
struct CostInShort {
  std::string text;
  bool bad = false;         // somebody will notice it
  std::string breaks = {};  // "writes", or "reads" and with them writes: refused without --force
};
CostInShort InShort(const launcher::Plan& plan);
CostInShort InShort(const launcher::LinkPlan& plan);
nlohmann::ordered_json ToJson(const CostInShort& cost);

// How long a guard waits for copies to catch up. A dry run predicts the real one, but stays quick.
inline process::Millis CatchUpTimeout(const auto& flags) {
  if (flags.force) return process::Millis(0);
  return flags.dry_run ? process::Millis(1'500) : control::kCatchUpTimeout;
}

void PrintCosts(const launcher::Costs& costs, const std::vector<std::string>& remarks);
nlohmann::ordered_json CostsJson(const launcher::Costs& costs);

}  // namespace hexad::cli
