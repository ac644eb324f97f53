#include "tests/sim/recover/sim_operator.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "control/recovery/plan_json.h"
#include "control/recovery/recovery.h"
#include "control/recovery/volumes.h"
#include "quorum/base/check.h"

namespace hexad::sim {

SimOperator::SimOperator(Machine machine, Options options, uint64_t seed)
    : machine_(std::move(machine)),
      options_(std::move(options)),
      prng_(seed),
      process_(machine_.fabric->scheduler()) {}

void SimOperator::Run(std::optional<uint64_t> steps) {
  INVARIANT(!running());
  Kill();
  result_.reset();
  mortal_ = steps.has_value();
  process_.Start();
  calls_ = std::make_shared<SimNodeCalls>(machine_, process_, prng_.Next());
  if (mortal_) calls_->TripAfter(*steps, /*mute=*/true, [this] { Kill(); });
  calls_->fibers().Run([this] {
    absl::Status result = Recover();
    if (!calls_->stopped()) result_ = std::move(result);
  });
}

void SimOperator::Kill() {
  if (calls_ == nullptr) return;
  process_.Stop();
  calls_->fibers().End();
  calls_.reset();
}

absl::Status SimOperator::Survive() {
  if (!calls_->stopped() && mortal_ && prng_.OneIn(16)) {
    process_.After(Duration(), [this] { Kill(); });
    calls_->fibers().Pause(Duration::Seconds(1));
  }
  return calls_->stopped() ? absl::CancelledError("killed") : absl::OkStatus();
}

// The order of the steps is that of cli/verbs/recover.cc.
absl::Status SimOperator::Recover() {
  if (plan_.has_value()) {
    if (absl::Status up = Start(control::NodesInUse(*plan_)); !up.ok()) return up;
  }
  if (!plan_.has_value() || !control::CheckResumable(*this, *plan_).ok()) {
    if (absl::Status alive = Survive(); !alive.ok()) return alive;
    process_.After(Duration(), options_.stop_writers);  // a fiber cannot end other fibers
    calls_->fibers().Pause(Duration::Millis(1));
    const auto plan = control::PlanRecovery(*this, options_.writers, plan_);
    if (!plan.ok()) return plan.status();
    if (plan->IsUnsafe() || !plan->quorum_lost || plan->volumes.size() != 1) {
      return absl::InternalError("wrong plan: " + control::PlanJson(*plan).dump());
    }
    if (absl::Status stored = Store(*plan); !stored.ok()) return stored;
  }
  control::Plan plan = *plan_;
  if (!reconfigured_) {
    if (absl::Status done = control::Reconfigure(*this, plan); !done.ok()) return done;
    if (absl::Status alive = Survive(); !alive.ok()) return alive;
    reconfigured_ = true;
  }
  const auto outcome = control::AwaitVolumes(*this, plan);
  if (!outcome.ok() || outcome->troubles.empty()) return outcome.status();
  return absl::InternalError(outcome->troubles.begin()->second);
}

control::Deployment SimOperator::Describe() {
  control::Deployment deployment{machine_.cluster, machine_.founders};
  for (NodeIndex i = 0; i < machine_.fabric->nodes(); ++i) {
    const SimNode& node = machine_.fabric->node(i);
    deployment.nodes.emplace_back(node.options().node, node.options().az);
    if (node.core() != nullptr) deployment.running.push_back(node.options().node);
  }
  return deployment;
}

std::shared_ptr<compute::NodeCalls> SimOperator::Connect(
    ClusterId cluster, const std::vector<quorum::RosterNode>& roster) {
  calls_->SetCluster(cluster, roster);
  return calls_;
}

absl::StatusOr<std::string> SimOperator::SetDataAside(const NodeId& node) {
  if (absl::Status alive = Survive(); !alive.ok()) return alive;
  const NodeIndex index = machine_.fabric->IndexOf(node);
  machine_.fabric->StopNode(index, /*power=*/false);
  machine_.fabric->node(index).Wipe(Incarnation(prng_.Next()));
  return std::string();
}

absl::Status SimOperator::Start(const std::vector<NodeId>& nodes) {
  for (const NodeId& node : nodes) {
    if (absl::Status alive = Survive(); !alive.ok()) return alive;
    const NodeIndex index = machine_.fabric->IndexOf(node);
    if (options_.dead.contains(index) || machine_.fabric->node(index).core() != nullptr) continue;
    INVARIANT(machine_.fabric->StartNode(index));
  }
  return absl::OkStatus();
}

absl::Status SimOperator::Store(const control::Plan& plan) {
  if (absl::Status alive = Survive(); !alive.ok()) return alive;
  auto stored = control::ParsePlan(control::PlanJson(plan).dump());
  if (stored.ok()) plan_ = *stored;
  return stored.status();
}

absl::Status SimOperator::Clone(const backtrack::CloneOptions& options) {
  return absl::InternalError("a safe recovery cuts volume " + options.name);
}

absl::StatusOr<Lsn> SimOperator::Open(const std::string& volume) {
  return absl::InternalError("a safe recovery doubts volume " + volume);
}

}  // namespace hexad::sim
