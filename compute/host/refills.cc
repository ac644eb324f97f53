#include "compute/host/refills.h"

#include <algorithm>

namespace hexad::compute {

uint64_t RecordsBetween(const quorum::Path& history, Lsn after, Lsn last) {
  uint64_t records = 0;
  for (size_t i = history.size(); i > 0; --i) {
    const quorum::PathStep& step = history.At(i - 1);
    const Lsn from = std::max(after.Next(), step.first_lsn);
    const Lsn to = std::min(last, step.last_lsn);
    if (from <= to) records += to.value() - from.value() + 1;
    if (step.first_lsn <= after) break;
  }
  return records;
}

std::optional<uint64_t> LackingRecords(const VolumeStatus& volume, const quorum::PgDescription& pg,
                                       const quorum::PgDescription::MemberState& segment) {
  if (!segment.begun && segment.scl.IsNone()) return std::nullopt;
  if (!volume.history.has_value()) return segment.lag_lsns;
  return RecordsBetween(volume.history->path, segment.scl, pg.last_lsn);
}

bool IsSuperseded(const quorum::PgDescription& pg,
                  const quorum::PgDescription::MemberState& member) {
  return !member.joining && std::ranges::any_of(pg.members, [&](const auto& other) {
    return other.joining && other.node == member.node;
  });
}

// A segment whose process hangs keeps its stream for a while: it is away as well.
void Refills::Follow(const quorum::Path& history, Lsn last,
                     const quorum::PgDescription::MemberState& now_is, Instant now, int64_t wall_ms,
                     Segment& segment) {
  const bool linked = now_is.up && now_is.begun;
  const bool linked_again = linked && !segment.linked;
  // What it acknowledged between the last look and the end of its stream is not missing.
  if (segment.linked && !linked) segment.scl = std::max(segment.scl, now_is.scl);
  segment.linked = linked;
  if (!linked) return;
  const bool got_more = now_is.scl > segment.scl;
  const bool whole = now_is.scl >= last;
  const Duration silent = now - segment.served;
  const bool was_away = linked_again ? silent >= kAway : got_more && silent >= kStuck;
  const Lsn had = segment.scl.IsNone() ? now_is.scl : segment.scl;
  const uint64_t lacked = was_away ? RecordsBetween(history, had, last) : 0;
  if (lacked > 0) {
    segment.refill = Refill{.records = lacked, .began_ms = wall_ms};
    segment.target = last;
  }
  if (linked_again || got_more || whole) segment.served = now;
  segment.scl = now_is.scl;
  if (!segment.refill.has_value() || segment.refill->ended_ms != 0) return;
  segment.refill->left = RecordsBetween(history, now_is.scl, segment.target);
  if (segment.refill->left == 0) segment.refill->ended_ms = wall_ms;
}

void Refills::Look(const VolumeStatus& volume, Instant now, int64_t wall_ms) {
  if (!volume.history.has_value() || volume.mode == VolumeMode::kOpening) return;
  for (const quorum::PgDescription& pg : volume.pgs) {
    for (const auto& member : pg.members) {
      if (IsSuperseded(pg, member)) continue;
      // A new disk has missed nothing: it copies the whole PG, and its node reports how far it is.
      const Segment fresh{.disk = member.incarnation, .scl = member.scl, .served = now};
      Segment& segment = segments_.try_emplace({pg.pg, member.node}, fresh).first->second;
      if (member.joining || segment.disk != member.incarnation) segment = fresh;
      Follow(volume.history->path, pg.last_lsn, member, now, wall_ms, segment);
    }
  }
}

std::optional<Refill> Refills::Of(PgId pg, const NodeId& node) const {
  const auto segment = segments_.find({pg, node});
  return segment == segments_.end() ? std::nullopt : segment->second.refill;
}

}  // namespace hexad::compute
