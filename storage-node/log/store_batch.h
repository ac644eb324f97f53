// What a storage node's core asks its disk to do, as data. The port that does it is
// io/segment_store.h.
//
// A batch is atomic: after a crash all of it is there or nothing. kSynced batches are on the disk
// before they are answered. kOrdered batches may be lost by a crash, but only together with
// every batch after them: the log of the store is one sequence.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "quorum/base/bytes.h"
#include "quorum/base/types.h"

namespace hexad::storage_node {

enum class Durability : uint8_t { kSynced, kOrdered };

// A boxcar into the hot log, under (pg, timeline, first_lsn). Its checksum is inside.
struct PutBoxcar {
  PgId pg;
  TimelineId timeline;
  Lsn first_lsn;
  BytesRef bytes;
};

// The hot log of (pg, timeline) loses every boxcar with first_lsn < `below`.
struct DropLog {
  PgId pg;
  TimelineId timeline;
  Lsn below;
};

enum class VersionKind : uint8_t {
  kImage =
      1,     // the whole page, the last record applied to it at `lsn`; bytes: the page, or none if
             // it is all zeros
  kRun = 2,  // records in LSN order, the FIRST one at `lsn`; bytes: encoded records, all above the
             // version before it and below the version after it
  // One encoded record that replaces the page, at `lsn`: the bytes that its boxcar has, compressed
  // or not; or a page that the node built and compressed, without links or an epoch.
  kRecordImage = 3,
};

// A read needs nothing older than such a version.
constexpr bool IsImage(VersionKind kind) { return kind != VersionKind::kRun; }

// A version of a page into the page store, under (pg, page, timeline, lsn).
struct PutVersion {
  PgId pg;
  PageNo page;
  TimelineId timeline;
  Lsn lsn;
  VersionKind kind = VersionKind::kImage;
  std::string bytes;
};

// The page loses the version under exactly this key, if there is one.
struct DropVersion {
  PgId pg;
  PageNo page;
  TimelineId timeline;
  Lsn lsn;
};

// `count` pages from `page` on lose every version that one timeline has of them.
struct DropPage {
  PgId pg;
  PageNo page;
  TimelineId timeline;
  uint32_t count = 1;  // not 0
};

// Every meta key of one PG on this node starts with this: "pg/" + 16 hex digits + "/".
inline std::string SegmentMetaPrefix(PgId pg) {
  return absl::StrCat("pg/", absl::Hex(pg.value(), absl::kZeroPad16), "/");
}

// And every one of one timeline of it with this.
inline std::string TimelineMetaPrefix(PgId pg, TimelineId timeline) {
  return absl::StrCat(SegmentMetaPrefix(pg), "t/", absl::Hex(timeline.value(), absl::kZeroPad16),
                      "/");
}

// Small state, under a key that its owner chooses (see meta_keys.h). Checksummed by the store.
struct PutMeta {
  std::string key;
  std::string value;
};

struct DropMeta {
  std::string key;
};

// Everything of a PG on this node: log, versions, and meta whose key starts with SegmentMetaPrefix.
struct DropSegment {
  PgId pg;
};

// Everything of one timeline of a PG on this node: log, versions, and meta whose key starts with
// TimelineMetaPrefix. What other timelines hold stays, also what this one saw of it.
struct DropTimeline {
  PgId pg;
  TimelineId timeline;
};

using StoreOp = std::variant<PutBoxcar, DropLog, PutVersion, DropVersion, DropPage, PutMeta,
                             DropMeta, DropSegment, DropTimeline>;

struct StoreBatch {
  std::vector<StoreOp> ops;
  // Its boxcars may use the reserve: nothing can be deleted from a volume that cannot be opened.
  bool urgent = false;
};

// --- what is read back --------------------------------------------------------------------------

// An interval of one timeline's log, both ends inclusive.
struct LsnRange {
  TimelineId timeline;
  Lsn first;
  Lsn last;
  bool Holds(TimelineId of, Lsn lsn) const { return timeline == of && first <= lsn && lsn <= last; }
  friend bool operator==(const LsnRange&, const LsnRange&) = default;
};

struct PageVersion {
  TimelineId timeline;
  Lsn lsn;
  VersionKind kind = VersionKind::kImage;
  BytesRef bytes;
};

// A version without its value.
struct VersionInfo {
  Lsn lsn;
  VersionKind kind = VersionKind::kImage;
  uint64_t bytes = 0;  // of the value, wherever it is stored
};

// The disk space of one timeline of a segment.
struct StoreUsage {
  uint64_t file_bytes = 0;     // value files, garbage included
  uint64_t log_bytes = 0;      // boxcars that are still stored
  uint64_t garbage_bytes = 0;  // in value files, and no key points to them
  bool unfinished = false;     // another Reclaim may free more
};

}  // namespace hexad::storage_node
