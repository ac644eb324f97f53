// What a joining disk asks of a PG's members, and what they give (docs/internals/repair.md, "Filling").
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "quorum/messages.h"
#include "quorum/sets/page_set.h"

namespace hexad::quorum {

inline constexpr uint32_t kMaxFillPages = 256;
inline constexpr size_t kMaxDigestForks = 4;
// A part ends with the version or boxcar that fills it.
inline constexpr size_t kFillPartBytes = size_t{1} << 20;

// "Which timelines do you hold, and how far?"
struct AskSurvey {
  TimelineId after = {};  // the answer is one part with the timelines that follow this id
};

// The versions at or below `coalesced` that one timeline has of some pages: by page, newest first.
// Refused by a member whose page store lacks some of them, or that has merged above `floor`.
struct AskVersions {
  Lsn coalesced;
  Lsn floor;
  bool dropped = false;  // only what clones see is needed
  PageNo first_page;
  uint32_t page_count = 0;  // at most kMaxFillPages
  Lsn up_to;                // of the first page only these: the others came with earlier parts
  std::vector<ForkPoint> forks = {};  // the asker's: refused by a member that does not keep them
  uint64_t generation = 0;            // of the earlier parts, if any: refused if it has changed
  bool with_holes = false;            // holes stand in for unreadable versions
};

// Some pages at `at`, a record of the newest history. Refused if merged above `at` and `floor`.
struct AskDigests {
  Lsn at;
  Lsn floor;
  PageNo first_page;
  uint32_t page_count = 0;
  std::vector<ForkPoint> forks = {};  // the same pages at each of these follow; kMaxDigestForks
  bool only_forks = false;            // of a dropped timeline: `at` and `floor` mean nothing
};

// The boxcars with a record of `history` in (after, up_to]. With an empty history: all boxcars that
// begin there, from a member that has coalesced up to `coalesced`.
struct AskLog {
  PgPath history;
  Lsn after;
  Lsn up_to;
  Lsn coalesced;
};

// "Which pages of your dropped timelines do none of your clones read?"
struct AskUnread {};
using UnreadPages = std::map<TimelineId, PageSet>;
inline constexpr size_t kMaxUnreadRanges = size_t{1} << 18;  // in one response

struct FillAsk {
  Envelope to;            // to.epoch means nothing
  Membership membership;  // the asker's, for a member that is behind
  std::variant<AskSurvey, AskVersions, AskDigests, AskLog, AskUnread> what;
  bool salvage = false;  // for `hexad recover`: a quarantined disk responds too
};

// One timeline at one member, as far as it is durable there.
struct TimelineSurvey {
  TimelineId timeline;
  EpochId promised;
  PgPath begun;
  std::optional<Manifest> manifest;
  std::string mark;  // its CoalescedMark, as stored (storage-node/log/segment_state.h)
  Lsn scl;
  Lsn whole_to;  // it needs no log at or below this, for any branch
  Lsn vdl_heard;
  Lsn newest;  // the last record of its hot log, on whichever history
  bool dropped = false;
  bool damaged = false;
};

// Whether all these surveys of a timeline lack the same damaged record, which a clone inherits. The
// clone is given up for that, so in doubt this is false: the SCL says nothing about a hidden branch,
// and copies that end at different records may complete each other.
inline bool HaveLostLogOf(const Inherited& clone, const std::vector<const TimelineSurvey*>& all) {
  return !all.empty() && std::ranges::all_of(all, [&](const TimelineSurvey* one) {
    return one->damaged && one->scl == all.front()->scl &&
           one->scl < clone.history.SclFrom(one->begun, clone.end.tail);
  });
}

struct FilledVersion {
  PageNo page;
  StoredVersion version;
};

// The answer to each question; what was not asked for is empty.
struct FillPart {
  Envelope from;
  Incarnation disk;  // that answers
  std::vector<TimelineSurvey> timelines;
  std::vector<FilledVersion> versions;
  Lsn floor;  // of the page store that gave the versions
  std::vector<PageDigest> digests;
  std::vector<BytesRef> boxcars;
  bool more = false;        // ask again behind the last timeline, version or boxcar
  uint64_t generation = 0;  // of the page store; it changes when versions are rewritten
  UnreadPages unread = {};
};

using FillAnswer = std::variant<FillPart, Refused>;

}  // namespace hexad::quorum
