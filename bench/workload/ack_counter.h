// Counts the commits of one PG at their Wth ack (`hexad bench write --count-at W`).
//
//   ordered --Wth ack--> counted: its latency ends --durable as well--> a result
//
// Acks are cumulative, so a commit has W of them once W nodes have reached its LSN. A commit that is
// counted and never becomes durable is an error, and no result.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "bench/workload/ack_log.h"
#include "quorum/base/types.h"

namespace hexad::workload {

// Not thread-safe.
class AckCounter {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Commit {
    AckLine line;
    Time start;  // of its latency
    Time ordered;
    uint64_t micros = 0;  // once it is counted
  };

  explicit AckCounter(uint32_t acks) : acks_(acks) {}

  // REQUIRES: LSNs rise.
  void Ordered(const AckLine& line, Time start, Time now);
  void Acked(const NodeId& node, Lsn up_to);
  void Durable(Lsn lsn);
  // Ends the latency of the commits that have their acks by now, and returns their number.
  size_t Count(Time now);
  // The oldest commit, if it is both counted and durable.
  std::optional<Commit> TakeResult();

  bool empty() const { return commits_.empty(); }
  size_t size() const { return commits_.size(); }
  size_t uncounted() const { return commits_.size() - counted_; }
  // When the oldest commit that lacks an ack was ordered.
  std::optional<Time> UncountedSince() const;

 private:
  const uint32_t acks_;
  std::map<NodeId, Lsn> acked_;  // how far each node is
  Lsn reached_;                  // by `acks_` nodes
  Lsn durable_;
  std::deque<Commit> commits_;
  size_t counted_ = 0;  // the first so many of them
};

}  // namespace hexad::workload
