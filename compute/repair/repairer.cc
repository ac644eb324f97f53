#include "compute/repair/repairer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/drops.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/healing.h"
#include "compute/repair/repair_registers.h"
#include "proto/repair_codec.h"

namespace hexad::compute {
namespace {

constexpr Duration kOrderTimeout = Duration::Seconds(2);
constexpr Duration kDecideTimeout = Duration::Seconds(3);
constexpr Duration kPauseAfterActing = Duration::Millis(20);
constexpr Duration kPauseWhileBusy = Duration::Millis(250);
constexpr Duration kPauseAtRest = Duration::Seconds(2);
constexpr Duration kLongestHold = Duration::Seconds(int64_t{24} * 60 * 60);

RepairState Assess(ClusterView view, RepairWatch& watch, Instant now) {
  RepairState state{std::move(view), {}, {}};
  state.health = AssessHealth(state.view);
  state.plan = watch.Plan(state.view, state.health, now);
  return state;
}

// These orders wait for no other step, so they all go at once.
void TakeOrderSteps(NodeCalls& calls, RepairTurn& turn) {
  AddressedOrders orders;
  for (const RepairStep& step : turn.state.plan.steps) {
    if (const auto* join = std::get_if<JoinStep>(&step)) {
      orders.emplace_back(join->node, JoinCluster{calls.cluster(), calls.founders()});
    } else if (const auto* discard = std::get_if<DiscardStep>(&step)) {
      orders.emplace_back(discard->node, discard->order);
    } else if (const auto* install = std::get_if<InstallStep>(&step)) {
      orders.emplace_back(install->node, install->order);
    } else if (const auto* rebuild = std::get_if<RebuildStep>(&step)) {
      orders.emplace_back(rebuild->node, rebuild->order);
    } else {
      continue;
    }
    turn.taken.push_back({step, absl::OkStatus()});
  }
  for (const InstallStep& release : turn.state.plan.releases) {
    orders.emplace_back(release.node, release.order);
    turn.taken.push_back({release, absl::OkStatus()});
  }
  const std::vector<absl::Status> answers = GiveOrders(calls, orders, kOrderTimeout);
  for (size_t i = 0; i < answers.size(); ++i) turn.taken[i].status = answers[i];
}

}  // namespace

bool RepairState::AllIsWell() const {
  return health.PgsNotWhole() == 0 && health.vanished.empty() && plan.steps.empty() &&
         std::ranges::all_of(plan.waits, [](const RepairWait& wait) {
           return wait.reason == RepairWait::Reason::kForeign;
         });
}

Repairer::Repairer(std::shared_ptr<NodeCalls> calls, RepairOptions options)
    : calls_(std::move(calls)),
      registers_(calls_),
      watch_(options),
      expiry_(options.expiry_period),
      compactor_(calls_, options.compaction),
      survey_(calls_) {}

RepairState Repairer::Look() {
  ClusterView view = survey_.Take();
  return Assess(std::move(view), watch_, calls_->port().Now());
}

RepairState Repairer::Suppose(ClusterView view, NodeOrders orders) const {
  view.orders = std::move(orders);
  RepairWatch copy = watch_;
  return Assess(std::move(view), copy, calls_->port().Now());
}

// Registers lie on different nodes: one that cannot be reached must not keep the others waiting.
std::vector<RepairStep> Repairer::StuckOnesLast(std::vector<RepairStep> steps) {
  std::vector<std::string> still_stuck;
  for (std::string& stuck : stuck_) {
    const auto step = std::ranges::find(steps, stuck, [](const auto& s) { return Describe(s); });
    if (step == steps.end()) continue;
    std::rotate(step, std::next(step), steps.end());
    still_stuck.push_back(std::move(stuck));
  }
  stuck_ = std::move(still_stuck);
  return steps;
}

RepairTurn Repairer::Turn() {
  RepairTurn turn{Look(), {}, {}};
  if (calls_->stopped()) return turn;
  TakeOrderSteps(*calls_, turn);
  turn.expiry = Expire(turn.state);
  turn.need_commit = expiry_.need_commit();
  for (const RepairStep& step : StuckOnesLast(turn.state.plan.steps)) {
    if (const auto* decide = std::get_if<DecideStep>(&step)) {
      turn.taken.push_back({step, Decide(*decide)});
    } else if (const auto* heal = std::get_if<HealStep>(&step)) {
      turn.taken.push_back({step, HealVoter(calls_, turn.state.health, heal->voter)});
    } else if (const auto* drop = std::get_if<DropStep>(&step)) {
      turn.taken.push_back({step, FinishDrop(*calls_, registers_, *drop)});
    } else if (const auto* finish = std::get_if<FinishOrderStep>(&step)) {
      turn.taken.push_back({step, Finish(*finish)});
    } else if (const auto* spread = std::get_if<SpreadStep>(&step)) {
      turn.taken.push_back({step, Advance(*spread)});
    } else {
      continue;
    }
    // The remaining steps would each wait as long, and then act on old reports.
    if (!absl::IsUnavailable(turn.taken.back().status)) continue;
    std::erase(stuck_, Describe(step));
    stuck_.push_back(Describe(step));
    break;
  }
  if (stuck_.empty()) turn.compaction = compactor_.Turn(turn.state.view, turn.state.health);
  turn.pause = PauseAfter(turn);
  return turn;
}

absl::Status Repairer::Decide(const DecideStep& step) {
  const std::string key = MembersKey(step.next.pg);
  const std::string next = proto::EncodeMembership(step.next);
  const uint32_t from = step.next.epoch.value() - 1;
  const auto advance = [&](const std::string& now) -> absl::StatusOr<std::string> {
    uint32_t epoch = 1;
    if (!now.empty()) {
      const auto held = proto::DecodeMembership(now);
      if (!held.ok()) return held.status();
      epoch = held->epoch.value();
    }
    if (epoch >= from) return epoch == from ? next : now;
    return absl::DataLossError(absl::StrCat("register ", key, " holds epoch ", epoch,
                                            ", but segments hold ", from, "; run hexad recover"));
  };
  const auto value = registers_.Change(key, kDecideTimeout, advance);
  if (!value.ok()) return value.status();
  const auto decided = proto::DecodeMembership(*value);
  if (!decided.ok()) return decided.status();
  AddressedOrders orders;
  for (const NodeId& node : step.tell) {
    if (*decided != step.next && !decided->IndexOf(node).has_value()) continue;
    orders.emplace_back(node, quorum::InstallMembership{calls_->cluster(), *decided, step.shape});
  }
  // The next plan repeats an install that fails here, and its turn tells the error.
  GiveOrders(*calls_, orders, kOrderTimeout);
  if (*decided == step.next) return absl::OkStatus();
  return absl::AbortedError(
      absl::StrCat("another process has decided membership ", decided->epoch.value()));
}

absl::Status Repairer::Expire(const RepairState& state) {
  const auto order = expiry_.Plan(state.view, state.health, calls_->port().Now());
  if (!order.has_value()) return absl::OkStatus();
  AddressedOrders orders;
  for (const auto& [node, health] : state.health.nodes) {
    if (health.state == NodeState::kUp) orders.emplace_back(node, *order);
  }
  absl::Status first_error;
  for (const absl::Status& status : GiveOrders(*calls_, orders, kOrderTimeout))
    first_error.Update(status);
  return first_error;
}

absl::Status Repairer::Finish(const FinishOrderStep& step) {
  const auto remove = [&step](NodeOrders& orders) {
    NodeOrder& order = orders[step.node];
    if (order.replaced == step.disk) {
      order.replaced = {};
      if (!order.drained) order.by = {};
    }
    return absl::OkStatus();
  };
  return ChangeOrders(remove).status();
}

absl::Status Repairer::Advance(const SpreadStep& step) {
  return ChangeSpread([&step](std::optional<SpreadOrder>& order) {
    if (order == step.current) order = step.next;
    return order == step.next ? absl::OkStatus()
                              : absl::AbortedError("another process has changed the spread order");
  });
}

absl::Status Repairer::ChangeSpread(
    const std::function<absl::Status(std::optional<SpreadOrder>&)>& edit) {
  const auto change = [&](const std::string& value) -> absl::StatusOr<std::string> {
    auto stored = DecodeOrders(value);
    if (!stored.ok()) return stored.status();
    if (absl::Status status = edit(stored->spread); !status.ok()) return status;
    return EncodeOrders(*stored);
  };
  return registers_.Change(kOrdersKey, kDecideTimeout, change).status();
}

absl::StatusOr<NodeOrders> Repairer::ChangeOrders(
    const std::function<absl::Status(NodeOrders&)>& edit) {
  const auto change = [&](const std::string& value) -> absl::StatusOr<std::string> {
    auto stored = DecodeOrders(value);
    if (!stored.ok()) return stored.status();
    NodeOrders& orders = stored->nodes;
    const NodeOrders before = orders;
    if (absl::Status status = edit(orders); !status.ok()) return status;
    const CommitTime now = calls_->WallClock();
    for (auto& [node, order] : orders) {
      if (order.held_until <= now) order.held_until = {};
      const bool is_new = !before.contains(node) || before.at(node).held_until != order.held_until;
      if (is_new && order.held_until.value() - now.value() > kLongestHold.micros()) {
        return absl::InvalidArgumentError("a hold lasts 24 h at most; renew it in time");
      }
    }
    std::erase_if(orders, [](const auto& order) { return order.second == NodeOrder{}; });
    return EncodeOrders(*stored);
  };
  const auto value = registers_.Change(kOrdersKey, kDecideTimeout, change);
  if (!value.ok()) return value.status();
  auto stored = DecodeOrders(*value);
  if (!stored.ok()) return stored.status();
  return std::move(stored->nodes);
}

Duration Repairer::PauseAfter(const RepairTurn& turn) {
  std::vector<std::string> steps;
  for (const TakenStep& taken : turn.taken) {
    if (taken.status.ok() || absl::IsAborted(taken.status)) steps.push_back(Describe(taken.step));
  }
  // Steps that a node accepts and never carries out must not keep this process busy.
  const bool got_on = !steps.empty() && steps != last_steps_;
  last_steps_ = std::move(steps);
  if (got_on) return kPauseAfterActing;
  const SpreadStatus::State spread = turn.state.plan.spread.state;
  const bool spreads =
      spread == SpreadStatus::State::kReady || spread == SpreadStatus::State::kAfterRepairs;
  Duration pause = turn.taken.empty() && !spreads ? kPauseAtRest : kPauseWhileBusy;
  for (const RepairWait& wait : turn.state.plan.waits) {
    using Reason = RepairWait::Reason;
    if (wait.reason == Reason::kFilling) pause = kPauseWhileBusy;
    if (wait.reason == Reason::kSilent) pause = std::clamp(wait.left, kPauseWhileBusy, pause);
  }
  return pause;
}

}  // namespace hexad::compute
