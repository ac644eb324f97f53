#include "bench/workload/ack_counter.h"

#include <algorithm>
#include <utility>

namespace hexad::workload {

void AckCounter::Ordered(const AckLine& line, Time start, Time now) {
  commits_.push_back({line, start, now});
}

void AckCounter::Acked(const NodeId& node, Lsn up_to) {
  acked_[node] = up_to;
  for (const auto& candidate : acked_) {
    const Lsn lsn = candidate.second;
    if (lsn <= reached_) continue;
    const auto nodes =
        std::ranges::count_if(acked_, [lsn](const auto& one) { return one.second >= lsn; });
    if (std::cmp_greater_equal(nodes, acks_)) reached_ = lsn;
  }
}

void AckCounter::Durable(Lsn lsn) { durable_ = std::max(durable_, lsn); }

size_t AckCounter::Count(Time now) {
  const size_t before = counted_;
  for (; counted_ < commits_.size() && commits_[counted_].line.lsn <= reached_; ++counted_) {
    Commit& commit = commits_[counted_];
    commit.micros = static_cast<uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(now - commit.start).count());
  }
  return counted_ - before;
}

std::optional<AckCounter::Commit> AckCounter::TakeResult() {
  if (counted_ == 0 || commits_.front().line.lsn > durable_) return std::nullopt;
  const Commit result = commits_.front();
  commits_.pop_front();
  --counted_;
  return result;
}

std::optional<AckCounter::Time> AckCounter::UncountedSince() const {
  if (uncounted() == 0) return std::nullopt;
  return commits_[counted_].ordered;
}

}  // namespace hexad::workload
