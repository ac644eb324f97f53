#include "storage-node/log/kept_log.h"

#include <algorithm>
#include <unordered_set>

#include "storage-node/log/visible_run.h"

namespace hexad::storage_node {

using quorum::Path;

KeptLog::KeptLog(const std::vector<Kept>& histories) {
  std::unordered_set<const Path::Closed::Item*> whole;
  for (const Kept& history : histories) {
    Add(history.path->newest(), history.end);
    const Path::Closed::Item* item = history.path->closed().last();
    for (; item != nullptr; item = item->before.get()) {
      const quorum::PathStep& step = item->value.step;
      if (step.last_lsn <= history.end && !whole.insert(item).second) break;
      Add(step, history.end);
    }
  }
  std::vector<LsnRange> seen;
  for (const auto& [epoch, range] : steps_) {
    if (range.has_value()) seen.push_back(*range);
  }
  AddRanges(seen, ranges_);
}

void KeptLog::Add(const quorum::PathStep& step, Lsn end) {
  std::optional<LsnRange>& seen = steps_[{step.timeline, step.epoch}];
  const Lsn last = std::min(step.last_lsn, end);
  if (last < step.first_lsn) return;
  if (!seen.has_value()) seen = LsnRange{step.timeline, step.first_lsn, last};
  seen->first = std::min(seen->first, step.first_lsn);
  seen->last = std::max(seen->last, last);
}

bool KeptLog::Sees(TimelineId timeline, Lsn lsn) const {
  return std::any_of(ranges_.begin(), ranges_.end(),
                     [&](const LsnRange& range) { return range.Holds(timeline, lsn); });
}

std::optional<Lsn> KeptLog::LastOf(const quorum::Boxcar& boxcar) const {
  const auto& header = boxcar.header;
  const auto step = steps_.find({header.timeline, header.epoch});
  if (step == steps_.end() || !step->second.has_value()) return std::nullopt;
  const LsnRange& seen = *step->second;
  if (!seen.Holds(header.timeline, header.first_lsn)) return std::nullopt;
  if (header.last_lsn <= seen.last) return header.last_lsn;
  Lsn last = header.first_lsn;
  quorum::RecordCursor cursor(boxcar);
  for (quorum::RecordView record; cursor.Next(record) && record.lsn <= seen.last;) {
    last = record.lsn;
  }
  return last;
}

std::vector<LsnRange> KeptLog::RangesUpTo(Lsn up_to) const {
  std::vector<LsnRange> ranges;
  for (LsnRange range : ranges_) {
    range.last = std::min(range.last, up_to);
    if (range.first <= range.last) ranges.push_back(range);
  }
  return ranges;
}

}  // namespace hexad::storage_node
