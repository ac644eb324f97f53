// What a storage node reports about each copy that it stores. A copy is one timeline on one member of
// a PG. compute/repair/core/health.h compares the members' reports (docs/internals/repair.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "quorum/base/types.h"

namespace hexad::quorum {

enum class CopyDamage : uint8_t {
  kNone = 0,
  kPages = 1,      // the scrub could not repair a page
  kLog = 2,        // stored log is unreadable, so the copy is in no read quorum
  kPermanent = 3,  // rewriting the data did not help: the disk must be replaced
};

// From a copy that stores a manifest and has promised no later epoch (docs/internals/forks.md).
struct RetentionReport {
  Lsn vdl;
  Lsn retained_from;  // durable
  int64_t window_ms = 0;
  bool writer_connected = false;
  bool epoch_opened = false;  // it is known to have begun at a write quorum of every PG
  bool needs_commit = false;  // a primary whose HasBranchAbove(vdl)

  friend bool operator==(const RetentionReport&, const RetentionReport&) = default;
};

struct CopyReport {
  TimelineId timeline;
  TimelineId parent;  // whose data it inherits in this PG; 0 if none
  // From the manifest, which only a timeline's first PG stores.
  std::string name;
  uint32_t pg_count = 0;
  std::vector<PgId> own_pgs;  // the last of its PGs: those that it did not inherit
  EpochId begun;
  Lsn log_end;    // its SCL along that epoch's history
  Lsn committed;  // at most log_end: the log up to here is known to be committed
  CopyDamage damage = CopyDamage::kNone;
  bool dropped = false;       // kept only for its clones
  bool incomplete = false;    // it lacks its manifest, or inherited, branch or recovered log
  bool hears_writer = false;  // in the last few seconds, on a stream that is still open
  bool keeps_up = false;      // it stores what that writer sends, without a gap or a backlog
  bool active = false;        // a writer sent it log in the last few seconds
  bool unreleased = false;    // in the first PG: a clone that limits an ancestor's retention
  std::optional<RetentionReport> retention = {};

  friend bool operator==(const CopyReport&, const CopyReport&) = default;
};

// Does `copy` have all the log of `peer`? Without a writer, gossip or a rebuild makes this true. A
// newer epoch includes all commits of older ones, unless the copy is `incomplete`.
inline bool HasLogOf(const CopyReport& copy, const CopyReport& peer) {
  return copy.begun != peer.begun ? copy.begun > peer.begun : copy.log_end >= peer.log_end;
}

// Does it have what `peer` knows to be committed?
inline bool HasCommitsOf(const CopyReport& copy, const CopyReport& peer) {
  return copy.begun > peer.begun || copy.log_end >= peer.committed;
}

// Does it count in a read quorum? A copy with damaged log is always `incomplete`.
inline bool IsReadable(const CopyReport& copy) {
  return copy.damage != CopyDamage::kLog &&
         !(copy.damage == CopyDamage::kPermanent && copy.incomplete);
}

// A segment with more timelines lists only the active, incomplete and damaged ones in its report.
inline constexpr size_t kCopiesListedInFull = 8;
inline constexpr size_t kCopiesPerPage = 4096;

// The copies of one segment whose timeline ids follow `after`.
struct CopiesAsk {
  PgId pg;
  TimelineId after;
};

struct CopiesPage {
  std::vector<CopyReport> copies;  // by timeline
  bool more = false;
};

}  // namespace hexad::quorum
