// Decides when one branch expires (docs/internals/forks.md, Expiry).
//
// The caller reads the branch's policy, then gathers the facts, and drops it only if the policy is
// still the same. Every user first becomes visible in the facts, and then changes the policy. So either
// the facts show the user, or the drop fails, or the user learns that the branch is gone.
#pragma once

#include <cstdint>
#include <optional>

#include "compute/core/volume_policy.h"
#include "quorum/base/instant.h"
#include "servers/core/deletion_guards.h"

namespace hexad::servers {

class BranchExpiry {
 public:
  struct Facts {
    bool has_client = false;  // or that cannot be ruled out
    bool has_job = false;     // a backup or mirror
    bool has_child = false;
    GuardState readers = GuardState::kClear;
  };
  enum class Verdict : uint8_t { kKeep, kRecordUse, kDrop };

  // A branch must have been seen unused for this long, or for its whole period if that is shorter. So
  // its clients get a chance after an outage, or a jump of the clock.
  static constexpr Duration kMinObservation = Duration::Seconds(600);
  static constexpr Duration kRecordEvery = Duration::Seconds(60);

  // REQUIRES: the policy expires, and there is no gap in the observations; otherwise start anew.
  Verdict Judge(const compute::VolumePolicy& policy, Facts facts, int64_t wall_ms, Instant now);

  // A running server counts as a client, so one that objects to every pause would keep its branch for
  // ever. Returns whether it pauses regardless, after `unused_for` without a client. What a pause loses
  // would be dropped with the branch, so this is false if anything else keeps the branch.
  static bool OverrulesServer(const compute::VolumePolicy& policy, Facts facts,
                              Duration unused_for);

 private:
  uint64_t uses_ = 0;                    // of the last policy
  std::optional<Instant> unused_since_;  // empty while it has a client or a reader, and at first
  bool had_client_ = false;
};

}  // namespace hexad::servers
