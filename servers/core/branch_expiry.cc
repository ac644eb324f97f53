#include "servers/core/branch_expiry.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::servers {
namespace {

bool IsKept(const compute::VolumePolicy& policy, BranchExpiry::Facts facts) {
  const auto state = [](bool objects) {
    return objects ? GuardState::kObjects : GuardState::kClear;
  };
  // Nobody is there to see a backup end, so any job keeps the branch, also a mirror.
  const DeletionFacts guards{state(policy.is_protected), facts.readers, state(facts.has_job),
                             GuardState::kClear};
  return !BlockingGuards(guards, {}).empty() || facts.has_child;
}

}  // namespace

BranchExpiry::Verdict BranchExpiry::Judge(const compute::VolumePolicy& policy, Facts facts,
                                          int64_t wall_ms, Instant now) {
  INVARIANT(policy.IsValid() && policy.expire_ms > 0);
  const int64_t idle_ms = wall_ms - policy.used_ms;
  const bool is_used = facts.has_client || facts.readers == GuardState::kObjects;
  const bool had_client = std::exchange(had_client_, is_used);
  if (is_used) {
    unused_since_.reset();
    return idle_ms >= kRecordEvery.millis() ? Verdict::kRecordUse : Verdict::kKeep;
  }
  if (std::exchange(uses_, policy.uses) != policy.uses || !unused_since_) unused_since_ = now;
  if (had_client) return Verdict::kRecordUse;
  if (IsKept(policy, facts)) return Verdict::kKeep;
  INVARIANT(*unused_since_ <= now);
  const Duration needed = std::min(Duration::Millis(policy.expire_ms), kMinObservation);
  return idle_ms >= policy.expire_ms && now - *unused_since_ >= needed ? Verdict::kDrop
                                                                       : Verdict::kKeep;
}

bool BranchExpiry::OverrulesServer(const compute::VolumePolicy& policy, Facts facts,
                                   Duration unused_for) {
  INVARIANT(policy.IsValid() && unused_for >= Duration());
  return policy.expire_ms > 0 && unused_for.millis() >= policy.expire_ms && !facts.has_client &&
         !IsKept(policy, facts);
}

}  // namespace hexad::servers
