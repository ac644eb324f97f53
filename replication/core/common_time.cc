#include "replication/core/common_time.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace hexad::backup {
namespace {

struct Coverage {
  const Catalog* catalog;
  std::vector<Range> ranges;  // the last one includes the time since, while nothing was committed

  bool Has(CommitTime time) const {
    const auto holds = [time](const Range& range) {
      return range.from <= time && time <= range.to;
    };
    return std::ranges::any_of(ranges, holds) && catalog->Locate(time).has_value();
  }
};

Coverage CoverageOf(const Catalog& catalog) {
  Coverage coverage{&catalog, catalog.Ranges()};
  if (coverage.ranges.empty() || catalog.idle_until() <= CommitTime()) return coverage;
  Range& last = coverage.ranges.back();
  if (last.last_state == catalog.log().back().final_state()) {
    last.to =
        std::max(last.to, CommitTime(catalog.idle_until().value() - kCommitNewsDelay.micros()));
  }
  return coverage;
}

}  // namespace

std::optional<CommitTime> NewestCommonTime(std::span<const Catalog> series) {
  std::vector<Coverage> all;
  std::vector<CommitTime> ends;  // an overlap ends where one of its ranges does
  for (const Catalog& catalog : series) {
    for (const Range& range : all.emplace_back(CoverageOf(catalog)).ranges)
      ends.push_back(range.to);
  }
  std::ranges::sort(ends, std::greater());
  for (const CommitTime end : ends) {
    if (std::ranges::all_of(all, [end](const Coverage& one) { return one.Has(end); })) return end;
  }
  return std::nullopt;
}

}  // namespace hexad::backup
