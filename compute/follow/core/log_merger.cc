#include "compute/follow/core/log_merger.h"

#include <algorithm>
#include <iterator>

#include "quorum/base/check.h"

namespace hexad::follow {

using quorum::RecordCursor;
using quorum::RecordView;

LogMerger::LogMerger(quorum::Path history, const LogPosition& position)
    : history_(std::move(history)),
      position_(position),
      link_(position.lsn),
      merged_to_(position.read_to) {
  INVARIANT(history_.timeline() == position.timeline);
  INVARIANT(history_.NewestAtOrBelow(position.read_to) == position.lsn);
}

void LogMerger::Add(const quorum::Boxcar& boxcar) {
  const quorum::PathStep* step = history_.Find(boxcar.header.timeline, boxcar.header.epoch);
  if (step == nullptr) return;
  const Lsn from = std::max(step->first_lsn, merged_to_.Next());
  Lsn first;
  size_t begin = 0;
  size_t end = 0;
  RecordCursor cursor(boxcar);
  for (RecordView record; cursor.Next(record) && record.lsn <= step->last_lsn;) {
    if (record.lsn < from) continue;
    if (first.IsNone()) {
      first = record.lsn;
      begin = cursor.offset();
    }
    end = cursor.offset() + quorum::kRecordHeaderBytes + record.payload.size();
  }
  if (first.IsNone()) return;
  AddPending(first, boxcar.bytes.Part(quorum::kBoxcarHeaderBytes + begin, end - begin));
}

void LogMerger::AddPending(Lsn first, BytesRef run) {
  const size_t bytes = run.size();
  if (pending_.emplace(first, std::move(run)).second) pending_bytes_ += bytes;
}

void LogMerger::DropPending() {
  pending_.clear();
  pending_bytes_ = 0;
}

std::optional<Commits> LogMerger::Take(Lsn durable, size_t max_bytes) {
  Commits commits{position_, position_, CommitTime(), {}};
  while (!pending_.empty() && commits.bytes < max_bytes) {
    const BytesRef run = std::move(pending_.begin()->second);
    pending_.erase(pending_.begin());
    pending_bytes_ -= run.size();
    if (!MergeRun(run, durable, commits)) break;
  }
  if (commits.records.empty()) return std::nullopt;
  INVARIANT(commits.last.lsn <= durable && commits.last == position_);
  return commits;
}

bool LogMerger::MergeRun(const BytesRef& run, Lsn durable, Commits& out) {
  size_t merged = 0;
  size_t committed = 0;
  RecordCursor cursor(run.view());
  for (RecordView record; cursor.Next(record);) {
    if (record.volume_prev != link_ || record.lsn > durable) {
      AddPending(record.lsn, run.Part(merged, run.size() - merged));
      break;
    }
    link_ = merged_to_ = record.lsn;
    merged += quorum::kRecordHeaderBytes + record.payload.size();
    if (!record.is_cpl()) continue;
    const bool is_first = out.last == out.after;
    out.earliest = is_first ? record.commit_time : std::min(out.earliest, record.commit_time);
    out.last = position_ = {position_.timeline, record.lsn, record.commit_time, record.lsn};
    committed = merged;
  }
  if (committed > 0) {
    std::ranges::move(open_, std::back_inserter(out.records));
    open_.clear();
    out.records.push_back(run.Part(0, committed));
    out.bytes += std::exchange(open_bytes_, 0) + committed;
  }
  if (merged > committed) {
    open_.push_back(run.Part(committed, merged - committed));
    open_bytes_ += merged - committed;
  }
  return merged > 0;
}

}  // namespace hexad::follow
