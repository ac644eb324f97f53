#include "control/repair/repairs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/node_clocks.h"
#include "control/repair/space_watch.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kStalledAfter{60};
// The last steps tell the disks that are out. One that cannot store them does not hold the verb up.
constexpr std::chrono::seconds kLastStepsWithin{2};
constexpr int64_t kLongestPauseMs = 100;
constexpr size_t kMostReasons = 4;

// Counts the bytes of the PGs that were unfinished at some time, and notices progress.
class CopyMeter {
 public:
  // False if nothing has moved since the last call.
  bool Measure(const RepairGoal& goal, const compute::ClusterHealth& health) {
    std::vector<uint64_t> marks;
    left_ = 0;
    for (const compute::PgHealth& pg : health.pgs) {
      if (goal.pg_is_done(pg)) continue;
      const uint64_t bytes = sizes_.try_emplace(pg.membership.pg, pg.bytes).first->second;
      double copied = 0;
      marks.push_back(pg.membership.epoch.value());
      for (const compute::MemberHealth& member : pg.members) {
        if (member.rebuild.trouble.empty()) marks.push_back(member.rebuild.pages_left);
        if (member.state != compute::MemberState::kFilling) continue;
        marks.push_back(member.fill.bytes);
        if (member.fill.pages == 0) continue;
        copied = 1 - static_cast<double>(std::min(member.fill.pages_left, member.fill.pages)) /
                         static_cast<double>(member.fill.pages);
      }
      left_ += static_cast<uint64_t>(static_cast<double>(bytes) * (1 - copied));
    }
    all_done_ = marks.empty();
    return std::exchange(marks_, marks) != marks;
  }

  bool all_done() const { return all_done_; }
  uint64_t done() const { return of() - left_; }
  uint64_t of() const {
    uint64_t sum = 0;
    for (const auto& [pg, bytes] : sizes_) sum += bytes;
    return sum;
  }

 private:
  std::map<PgId, uint64_t> sizes_;
  std::vector<uint64_t> marks_;
  uint64_t left_ = 0;
  bool all_done_ = false;
};

bool HasLastSteps(const compute::RepairPlan& plan) {
  return std::ranges::any_of(plan.steps, [](const compute::RepairStep& step) {
    return std::holds_alternative<compute::InstallStep>(step) ||
           std::holds_alternative<compute::FinishOrderStep>(step);
  });
}

absl::Status Stalled(const RepairGoal& goal, const compute::RepairTurn& turn) {
  std::vector<std::string> reasons;
  for (const compute::TakenStep& taken : turn.taken) {
    if (taken.status.ok()) continue;
    reasons.push_back(absl::StrCat(compute::Describe(taken.step), ": ", taken.status.message()));
  }
  for (const compute::RepairWait& wait : turn.state.plan.waits) {
    reasons.push_back(compute::Describe(wait));
  }
  if (turn.state.view.spread.has_value()) {
    reasons.push_back(compute::Describe(turn.state.plan.spread));
  }
  reasons.resize(std::min(reasons.size(), kMostReasons));
  return process::Failed(absl::StatusCode::kDeadlineExceeded,
                         {absl::StrCat("waited ", kStalledAfter.count(), " s without progress for ",
                                       goal.what_for, "; the repair continues when it can"),
                          absl::StrJoin(reasons, "; "), process::Command({"doctor"})});
}

}  // namespace

RepairGoal NodesAreWhole(const ProcessNames& nodes) {
  const auto pg_is_done = [nodes](const compute::PgHealth& pg) {
    for (int i = 0; i < std::ssize(pg.members); ++i) {
      if (std::ranges::count(nodes, pg.membership.members[i].node.value()) == 0) continue;
      if (pg.membership.Joining(i) != nullptr || pg.membership.Leaving(i) != nullptr) return false;
      if (!pg.healthy.Has(i)) return false;
    }
    return true;
  };
  const auto all_vote = [nodes](const compute::RepairState& state) {
    return std::ranges::all_of(nodes, [&](const std::string& id) {
      const auto node = state.health.nodes.find(NodeId(id));
      return node != state.health.nodes.end() && node->second.state == compute::NodeState::kUp &&
             (node->second.votes || !node->second.founder);
    });
  };
  return {absl::StrCat(absl::StrJoin(nodes, ", "), " to be rebuilt"), pg_is_done, all_vote};
}

absl::StatusOr<Repairs> Repairs::Connect(const Cluster& cluster, compute::RepairOptions options) {
  ASSIGN_OR_RETURN(const auto clock_offset_us, ClockOffsetUs(cluster));
  ASSIGN_OR_RETURN(auto nodes, cluster.ConnectNodes(clock_offset_us));
  const int64_t after_ms = cluster.spec().repair_after_ms;
  if (after_ms != 0) options.repair_after = Duration::Millis(after_ms);
  return Repairs(cluster, std::move(nodes), options);
}

absl::Status Repairs::RunUntil(const RepairGoal& goal, const HearCopied& hear) {
  CopyMeter meter;
  SpaceWatch space;
  auto moved_at = steady_clock::now();
  auto unfinished_at = moved_at;
  while (!cluster_.progress().interrupted()) {
    const compute::RepairTurn turn = repairer_->Turn();
    const auto now = steady_clock::now();
    if (meter.Measure(goal, turn.state.health)) moved_at = now;
    if (hear) hear(meter.done(), meter.of());
    ASSIGN_OR_RETURN(const bool rest, goal.rest_is_done(turn.state));
    RETURN_IF_ERROR(space.Check(goal, turn.state));
    // If the orders cannot be read, so few nodes answer that a PG may be missing from the reports.
    if (!meter.all_done() || !rest || !turn.state.view.orders) {
      unfinished_at = now;
      if (now - moved_at > kStalledAfter) return Stalled(goal, turn);
    } else if (!HasLastSteps(turn.state.plan) || now - unfinished_at > kLastStepsWithin) {
      return absl::OkStatus();
    }
    std::this_thread::sleep_for(
        std::chrono::milliseconds(std::min(turn.pause.millis(), kLongestPauseMs)));
  }
  return absl::CancelledError(InterruptedText());
}

std::string Repairs::InterruptedText() const {
  return cluster_.WriterState() == ProcessState::kUp
             ? "interrupted; the repair continues in the background.  Watch it: " +
                   process::Command({"status"})
             : "interrupted; the repair resumes after " + process::Command({"up"});
}

absl::Status RepairAll(const Cluster& cluster, const HearCopied& hear) {
  ASSIGN_OR_RETURN(auto repairs, Repairs::Connect(cluster));
  ProcessNames running;
  for (const auto& node : cluster.spec().topology.nodes) {
    if (cluster.StateOf(node.id.value()) == ProcessState::kUp) running.push_back(node.id.value());
  }
  return repairs.RunUntil(NodesAreWhole(running), hear);
}

}  // namespace hexad::control
