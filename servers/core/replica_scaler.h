// The rule of `--replicas MIN..MAX` (docs/guides/replicas.md). No clock or I/O.
//
// A replica's load is the mean number of queries that it has not begun to answer. The endpoint can
// measure that for any engine, also under TLS. Rejected: sessions, because a pool keeps idle ones; bytes,
// because a slow query sends few; CPU time, because a replica that waits for storage uses little.
//
// A replica is added only if each one is busy. Sessions never move, so while one has spare capacity,
// another would stay idle. One is retired only if the others could take the whole load, far below that
// limit. The gap prevents oscillation: a replica that queues kBusyLoad works for two thirds of the time
// or more, and no number of replicas turns that work into less than kSpareLoad.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "control/servers/replica_scaling.h"
#include "quorum/base/instant.h"

namespace hexad::servers {

struct ReadLoad {
  std::map<int, uint32_t> replicas = {};  // by index: the load of each that serves, even if retired
  bool has_readers = false;               // also if they are idle, wait, or use the primary
};

class ReplicaScaler {
 public:
  static constexpr uint32_t kBusyLoad = 2 * control::kLoadOfOneQuery;
  static constexpr uint32_t kSpareLoad = control::kLoadOfOneQuery / 2;
  static constexpr Duration kAddAfter = Duration::Seconds(10);
  static constexpr Duration kRetireAfter = Duration::Seconds(300);
  // The load is averaged over this, so that a short burst does not keep a replica.
  static constexpr Duration kWindow = Duration::Seconds(10);

  // Call it at least once a second. Returns whether it has added a decision to `scaling`.
  // `unix_ms` only labels that. Both periods start again whenever `scaling.wanted` changes.
  bool Step(const ReadLoad& load, Instant now, int64_t unix_ms, control::ReplicaScaling& scaling);

 private:
  std::optional<control::ScalingDecision> JudgeAdding(const ReadLoad& load, Instant now);
  std::optional<control::ScalingDecision> JudgeRetiring(const ReadLoad& load, Instant now);

  // All times are at most the last step's, and at least that of the last change of wanted_.
  int wanted_ = -1;  // -1: no step yet
  Instant stepped_at_;
  Instant spare_at_;   // when a replica last was not busy
  Instant needed_at_;  // when one fewer last would not have done
  Instant window_began_;
  uint64_t window_sum_ = 0;  // load times milliseconds, since window_began_
  uint32_t peak_ = 0;        // the highest mean of a window since needed_at_
};

}  // namespace hexad::servers
