#include "cli/verbs/costs.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/status_view.h"
#include "control/status/placement.h"
#include "launcher/machine/folder_processes.h"

namespace hexad::cli {
namespace {

std::string QuorumAfter(const char* name, bool ok_before, bool ok_after, int need,
                        const control::VolumeSlack& after) {
  return absl::StrCat(name, " quorum ", need, "/", after.of, " ",
                      ok_after    ? "ok"
                      : ok_before ? "LOST"
                                  : "still lost",
                      " (", after.up, " up)");
}

int Breaks(const control::VolumeCost& cost) {
  return cost.BreaksRead() ? 2 : cost.BreaksWrite() ? 1 : 0;
}

// The volume that suffers most.
const control::VolumeCost* WorstOf(const launcher::Costs& costs) {
  const auto worst = std::ranges::max_element(
      costs.volumes, [](const control::VolumeCost& a, const control::VolumeCost& b) {
        return std::pair(Breaks(a), -a.after.up) < std::pair(Breaks(b), -b.after.up);
      });
  return worst == costs.volumes.end() ? nullptr : &*worst;
}

std::string FailoverText(const std::string& zone) {
  return "a failover to zone " + zone + " disconnects clients";
}

// What the clients of a volume see without a write quorum.
std::string OutageText(const control::VolumeCost& cost) {
  if (!cost.failover_zone.empty()) return FailoverText(cost.failover_zone);
  if (cost.after.leased) {
    return cost.before.can_write ? "the database stops" : "the database has stopped already";
  }
  return absl::StrCat(cost.before.can_write ? "writes stop" : "writes have stopped already",
                      cost.after.can_read ? ", reads continue" : ", and so do reads");
}

// The worst volume's. If a database server's differs, that comes first.
std::string OutageText(const launcher::Costs& costs, const control::VolumeCost& worst) {
  std::string server;
  std::string other;
  for (const control::VolumeCost& cost : costs.volumes) {
    if (cost.after.can_write) continue;
    std::string& text = cost.after.leased ? server : other;
    if (text.empty() || &cost == &worst) text = OutageText(cost);
  }
  if (server.empty() || other.empty() || server == other) return server.empty() ? other : server;
  return absl::StrCat(server, "; on other volumes, ", other);
}

// What the clients of a volume see when the plan ends its writer.
std::string WriterLossText(const launcher::Plan& plan, const control::VolumePicture& volume) {
  using launcher::Action;
  if (plan.action == Action::kRestart) return "writes stop for a moment";
  const control::Placement placement = control::PlacementOf(volume, plan.cluster);
  const bool is_server = !volume.server.empty();
  const launcher::ProcessNames names = plan.Names();
  const std::set<std::string> lost(names.begin(), names.end());
  const auto survives = [&](const std::string& name) {
    return !lost.contains(is_server ? launcher::SupervisorName(volume.name, name) : name);
  };
  if (is_server && !placement.name.empty() && survives(placement.name)) {
    return "a restart of the database disconnects clients";
  }
  for (const control::Standby& standby : placement.standbys) {
    if (standby.ready && survives(standby.name) &&
        (!standby.needs_active_zone || control::ReachesQuorum(standby, volume, plan.cluster, lost)))
      return FailoverText(standby.zone);
  }
  return absl::StrCat(
      is_server ? "the database stops" : "writes stop",
      plan.action == Action::kPause ? " until it is resumed" : " until there is a writer again");
}

CostInShort OfQuorums(const launcher::Costs& costs) {
  if (!costs.known.ok()) {
    return {.text = "too few nodes respond to assess the impact", .bad = true};
  }
  const control::VolumeCost* worst = WorstOf(costs);
  if (worst == nullptr) return {.text = "no volume is affected"};
  const control::VolumeSlack& after = worst->after;
  const std::string remain = absl::StrCat(after.up, " of ", after.of, " remain");
  if (after.can_write && std::ranges::any_of(costs.volumes, &control::VolumeCost::BreaksVotes)) {
    return {.text = "too few voters remain for a new writer or a repair",
            .bad = true,
            .breaks = "writes"};
  }
  if (after.can_write && worst->BreaksWrite()) {
    return {.text = "too few copies are healthy: " + remain, .bad = true, .breaks = "writes"};
  }
  if (after.can_write) {
    const bool spare = after.up > after.write_need;
    return {.text = absl::StrCat("writes continue: ", remain, spare ? "" : ", none to spare"),
            .bad = false};
  }
  const auto fails_over = [](const control::VolumeCost& cost) {
    return cost.after.can_write || !cost.failover_zone.empty();
  };
  return {.text = absl::StrCat(OutageText(costs, *worst),
                               std::ranges::all_of(costs.volumes, fails_over) ? "" : ": " + remain),
          .bad = true,
          .breaks = worst->BreaksRead()    ? "reads"
                    : worst->BreaksWrite() ? "writes"
                                           : ""};
}

}  // namespace

CostInShort InShort(const launcher::Plan& plan) {
  using launcher::Action;
  if (plan.action == Action::kResume) return {.text = "no impact: paused processes resume"};
  if (plan.action == Action::kRestart && plan.Running().empty()) {
    return {.text = "no impact: stopped processes start"};
  }
  CostInShort cost = OfQuorums(plan.costs);
  if (plan.ends_a_writer && !cost.bad) {
    const launcher::ProcessNames ended = plan.Running();
    std::set<std::string> effects;
    for (const control::VolumePicture& volume : plan.cluster.volumes) {
      if (std::ranges::count(ended, volume.writer) > 0)
        effects.insert(WriterLossText(plan, volume));
    }
    return {.text = absl::StrJoin(effects, "; ") + "; nothing acknowledged is lost", .bad = true};
  }
  if (plan.action == Action::kWipe) {
    absl::StrAppend(&cost.text, cost.bad ? "; too few peers may remain to rebuild it"
                                         : "; it is rebuilt from its peers");
    cost.bad = true;
  }
  return cost;
}

CostInShort InShort(const launcher::LinkPlan& plan) {
  if (!plan.pace) {
    if (!plan.costs.volumes.empty()) return OfQuorums(plan.costs);
    return {.text = "commits do not wait for it"};
  }
  const launcher::Pace& pace = *plan.pace;
  const std::string fast = absl::StrCat(pace.fast, " of ", pace.of);
  if (pace.waits_us == 0) {
    return {.text = absl::StrCat("commits do not wait for slow nodes: ", fast, " stay fast")};
  }
  return {.text = absl::StrCat("every commit waits ", Micros(pace.waits_us), " longer: only ", fast,
                               " stay fast"),
          .bad = true};
}

nlohmann::ordered_json ToJson(const CostInShort& cost) {
  return {{"text", cost.text},
          {"bad", cost.bad},
          {"breaks", cost.breaks.empty() ? nlohmann::ordered_json(nullptr)
                                         : nlohmann::ordered_json(cost.breaks)}};
}

void PrintCosts(const launcher::Costs& costs, const std::vector<std::string>& remarks) {
  for (const control::VolumeCost& cost : costs.volumes) {
    const control::VolumeSlack& after = cost.after;
    std::cout << "volume " << after.volume << ":  "
              << QuorumAfter("write", cost.before.can_write, after.can_write, after.write_need,
                             after)
              << ", "
              << QuorumAfter("read", cost.before.can_read, after.can_read, after.read_need, after)
              << "\n";
    if (cost.failover_zone.empty())
      std::cout << "  could lose then: " << CanLoseInWords(after) << "\n";
    if (after.lacks_votes && after.can_write) {
      std::cout << "  too few voters remain for its name and for repairs\n";
    }
  }
  for (const std::string& remark : remarks) std::cout << remark << "\n";
  if (!costs.known.ok()) std::cout << costs.known.message() << "\n";
  if (costs.BreakAPromise() || !costs.known.ok())
    std::cout << "so it would be refused without --force\n";
}

nlohmann::ordered_json CostsJson(const launcher::Costs& costs) {
  nlohmann::ordered_json volumes = nlohmann::ordered_json::array();
  for (const control::VolumeCost& cost : costs.volumes) {
    volumes.push_back(
        {{"name", cost.after.volume},
         {"up", cost.after.up},
         {"can_write", cost.after.can_write},
         {"can_read", cost.after.can_read},
         {"lacks_votes", cost.after.lacks_votes},
         {"can_lose", {{"write", ToJson(cost.after.write)}, {"read", ToJson(cost.after.read)}}}});
  }
  return {{"volumes_after", volumes},
          {"breaks_a_promise", costs.BreakAPromise()},
          {"costs_known", costs.known.ok()}};
}

}  // namespace hexad::cli
