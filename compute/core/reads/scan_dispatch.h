// Which node scans which run of pages. All of a volume's scans share it.
//
//   Add --> [queued] --a member has a free slot---> [asked] --the first result--> ended, once
//              ^                                       |
//              +------- it failed, or it is late ------+
//
// A node has a few slots, so runs wait here and not there, and a faster node takes more of them. A late
// run is also given to another member, and its first node gets no new one until it has answered. A run
// fails when each member has failed it, or has just failed another.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

class ScanDispatch {
 public:
  using RunId = uint64_t;
  // The driver answers each exactly once.
  struct Ask {
    RunId run = 0;
    NodeId node;
  };
  struct Effects {
    std::vector<Ask> asks;
    std::vector<RunId> failed;  // they have ended
  };

  static constexpr size_t kSlotsPerNode = 3;
  static constexpr Duration kLateAfterAtLeast = Duration::Millis(50);
  static constexpr Duration kAvoidFailedFor = Duration::Seconds(1);

  // Lower numbers go first. REQUIRES: the number is new.
  void Add(RunId run, std::vector<NodeId> members, Instant now, Effects& out);
  // True if the run ends with this result.
  bool Succeeded(const Ask& ask, Instant now, Effects& out);
  void Failed(const Ask& ask, Instant now, Effects& out);
  void Tick(Instant now, Effects& out);
  Instant NextDeadline() const;

 private:
  struct Run {
    std::vector<NodeId> untried;
    int asked = 0;                // and not answered
    Instant late_at = Instant();  // from then on it needs another member
  };
  struct Node {
    std::map<RunId, Instant> asked_at;  // at most kSlotsPerNode; their runs may have ended
    Instant avoided_until = Instant();
    uint64_t last_ask = 0;  // of asks_
  };

  Duration LateAfter() const;
  // Returns how long the answer took.
  Duration FreeSlot(const Ask& ask, Instant now);
  bool HasFreeSlot(const Node& node, Instant now) const;
  void AskMember(RunId id, Run& run, Instant now, Effects& out);

  std::map<RunId, Run> runs_;  // that have not ended
  std::map<NodeId, Node> nodes_;
  Duration typical_;  // smoothed, from an ask to its result
  uint64_t asks_ = 0;
  Instant ticked_at_ = Instant();
};

}  // namespace hexad::compute
