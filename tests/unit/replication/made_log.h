// Records and commits made by hand, for the tests of followers and archives.
#pragma once

#include <string>
#include <vector>

#include "compute/follow/core/events.h"
#include "quorum/log/boxcar.h"

namespace hexad::follow {

inline constexpr TimelineId kMadeTimeline{0xA};
inline constexpr uint32_t kMadePageSize = 4096;

// Each commit is made at ten times its LSN.
inline CommitTime TimeOf(uint64_t lsn) { return CommitTime(static_cast<int64_t>(lsn) * 10); }
inline LogPosition At(uint64_t lsn) { return {kMadeTimeline, Lsn(lsn), TimeOf(lsn), Lsn(lsn)}; }

// Writes its LSN into a page.
struct MadeRecord {
  uint64_t lsn = 0;
  uint64_t prev = 0;
  bool commits = true;
  uint32_t page = 1;
};

template <class Visit>
void WithRecord(const MadeRecord& made, uint64_t pg_prev, uint32_t epoch, Visit visit) {
  std::string payload;
  quorum::AppendDeltaRange(0, std::to_string(made.lsn) + ".", payload);
  quorum::RecordView record;
  record.lsn = Lsn(made.lsn);
  record.volume_prev = Lsn(made.prev);
  record.pg_prev = Lsn(pg_prev);
  record.page = PageNo(made.page);
  record.epoch_number = epoch;
  record.kind = quorum::RecordKind::kDelta;
  record.flags = made.commits ? quorum::RecordFlags::kCpl : 0;
  record.commit_time = made.commits ? TimeOf(made.lsn) : CommitTime();
  record.payload = payload;
  visit(record);
}

inline quorum::Boxcar MadeBoxcar(EpochId epoch, const std::vector<MadeRecord>& records) {
  quorum::BoxcarBuilder builder(kMadeTimeline, PgId(1), epoch);
  for (const MadeRecord& made : records) {
    const uint64_t pg_prev = builder.empty() ? 0 : builder.last_lsn().value();
    WithRecord(made, pg_prev, epoch.number, [&](const auto& record) { builder.Add(record); });
  }
  return builder.Seal(Lsn(), Lsn());
}

// One commit at each LSN above after.read_to, up to `last`.
inline Commits MadeCommits(const LogPosition& after, uint64_t last) {
  std::string bytes;
  uint64_t prev = after.lsn.value();
  for (uint64_t lsn = after.read_to.value() + 1; lsn <= last; prev = lsn++) {
    WithRecord({lsn, prev}, prev, 1, [&](const auto& record) { EncodeRecord(record, bytes); });
  }
  return {after, At(last), TimeOf(after.read_to.value() + 1), {BytesRef::Own(bytes)}, bytes.size()};
}

inline std::vector<uint64_t> LsnsOf(const Commits& commits) {
  std::vector<uint64_t> lsns;
  for (const BytesRef& run : commits.records) {
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) lsns.push_back(record.lsn.value());
  }
  return lsns;
}

}  // namespace hexad::follow
