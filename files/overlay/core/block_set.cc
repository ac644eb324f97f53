#include "files/overlay/core/block_set.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::compute::overlay {

void BlockSet::Add(BlockRange range) {
  if (range.first >= range.end) return;
  auto at = firsts_by_end_.lower_bound(range.first);
  while (at != firsts_by_end_.end() && at->second <= range.end) {
    range = {std::min(range.first, at->second), std::max(range.end, at->first)};
    count_ -= at->first - at->second;
    at = firsts_by_end_.erase(at);
  }
  firsts_by_end_.emplace_hint(at, range.end, range.first);
  count_ += range.end - range.first;
}

void BlockSet::Remove(BlockRange range) {
  if (range.first >= range.end) return;
  auto at = firsts_by_end_.upper_bound(range.first);
  while (at != firsts_by_end_.end() && at->second < range.end) {
    const auto [end, first] = *at;
    count_ -= std::min(end, range.end) - std::max(first, range.first);
    at = firsts_by_end_.erase(at);
    if (first < range.first) firsts_by_end_.emplace_hint(at, range.first, first);
    if (end > range.end) firsts_by_end_.emplace_hint(at, end, range.end);
  }
  INVARIANT((count_ == 0) == firsts_by_end_.empty());
}

std::optional<BlockRange> BlockSet::FirstIn(BlockRange range) const {
  const auto at = firsts_by_end_.upper_bound(range.first);
  if (at == firsts_by_end_.end()) return std::nullopt;
  const BlockRange run{std::max(range.first, at->second), std::min(range.end, at->first)};
  return run.first < run.end ? std::optional(run) : std::nullopt;
}

}  // namespace hexad::compute::overlay
