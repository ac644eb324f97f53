#include "compute/server/repair_thread.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/cluster_file_check.h"
#include "compute/repair/core/tolerance.h"

namespace hexad::compute {

RepairThread::RepairThread(std::shared_ptr<const ClusterNodes> nodes, RepairOptions options,
                           RepairMetrics metrics, bool needs_current_file, Duration snapshot_period)
    : nodes_(std::move(nodes)),
      needs_current_file_(needs_current_file),
      calls_(std::make_shared<GrpcNodeCalls>(nodes_)),
      repairer_(calls_, options),
      metrics_(metrics),
      empty_commits_(nodes_),
      snapshots_(nodes_, snapshot_period),
      thread_([this] { Run(); }) {}

RepairThread::~RepairThread() {
  calls_->Stop();
  thread_.join();
}

void RepairThread::Run() {
  for (bool suspended = false; !calls_->stopped();) {
    const bool outdated = needs_current_file_ && IsClusterFileOutdated(*nodes_);
    if (std::exchange(suspended, outdated) != outdated) {
      spdlog::warn("repairs {}", outdated ? absl::StrCat("are suspended: ", kOutdatedClusterFile)
                                          : "have resumed");
    }
    if (suspended) {
      calls_->port().NewEvent()->WaitUntil(calls_->port().Now() + Duration::Seconds(2));
      continue;
    }
    const RepairTurn turn = repairer_.Turn();
    if (calls_->stopped()) return;
    Log(turn);
    empty_commits_.Add(turn.need_commit);
    snapshots_.Observe(turn.state.view);
    const auto waits = std::ranges::count_if(turn.state.plan.waits, [](const RepairWait& wait) {
      return wait.reason != RepairWait::Reason::kFilling;
    });
    metrics_.Set(turn.state.health.PgsNotWhole(), static_cast<size_t>(waits),
                 CanLose(turn.state.health, Access::kWrite).nodes);
    calls_->port().NewEvent()->WaitUntil(calls_->port().Now() + turn.pause);
  }
}

void RepairThread::Log(const RepairTurn& turn) {
  const std::set<std::string> known = std::exchange(troubles_, {});
  const auto is_new = [&](const std::string& key) {
    return troubles_.insert(key).second && !known.contains(key);
  };
  for (const TakenStep& taken : turn.taken) {
    const std::string what = Describe(taken.step);
    if (absl::IsAborted(taken.status) ||
        (taken.status.ok() && std::holds_alternative<InstallStep>(taken.step))) {
      spdlog::debug("repair: {}: {}", what, taken.status.ToString());
    } else if (taken.status.ok()) {
      if (is_new(what + " done")) spdlog::info("repair: {}", what);
    } else if (is_new(what)) {
      spdlog::warn("repair: failed, and is tried again: {}: {}", what, taken.status.ToString());
    }
  }
  if (!turn.expiry.ok())
    spdlog::warn("expiring history failed, will retry: {}", turn.expiry.ToString());
  if (!turn.compaction.ok())
    spdlog::warn("compacting the registers failed, will retry: {}", turn.compaction.ToString());
  // One line for all PGs that wait for the same node and reason.
  for (const RepairWait& wait : turn.state.plan.waits) {
    using Reason = RepairWait::Reason;
    const bool passes = wait.reason == Reason::kQueued || wait.reason == Reason::kNotInForce ||
                        wait.reason == Reason::kUnconfirmed ||
                        (wait.copy == CopyState::kBehind && wait.fill.trouble.empty()) ||
                        (wait.reason == Reason::kFilling && wait.fill.trouble.empty());
    if (!passes && is_new(absl::StrCat(static_cast<int>(wait.reason), wait.node.value()))) {
      spdlog::info("repair waits: {}", Describe(wait));
    }
  }
}

}  // namespace hexad::compute
