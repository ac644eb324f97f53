// The storage node's disk, as its core needs it. Two implementations pass one contract suite
// (tests/contract/segment_store_contract.h): MemorySegmentStore, whose power can be cut, and
// RocksDbSegmentStore.
//
// Thread-safety: every method may be called from any thread; Write calls are atomic to each other.
// Errors: DATA_LOSS = bytes that fail their checksum (never returned as data). Those that pass
// (IsPassing) name their cause: RESOURCE_EXHAUSTED = no space, UNAVAILABLE = the disk or the machine
// refuses otherwise; nothing of the batch was stored, what was stored before is untouched, and it
// works again once the cause is gone. Anything else from Write means that durability is unknown,
// and the node must stop: a failed fsync is never retried.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage-node/log/store_batch.h"

namespace hexad::storage_node {

inline bool IsPassing(const absl::Status& error) {
  return absl::IsResourceExhausted(error) || absl::IsUnavailable(error);
}

class SegmentStore {
 public:
  virtual ~SegmentStore() = default;

  // All batches, in order, as one atomic write. Without a batch nothing is stored: the answer says
  // whether a boxcar would be.
  virtual absl::Status Write(const std::vector<const StoreBatch*>& batches,
                             Durability durability) = 0;

  // Hot-log boxcars of (pg, timeline) with first_lsn >= `from`, by first_lsn, until the visitor
  // says false. The bytes are as stored: the caller verifies them (DecodeBoxcar).
  using BoxcarVisitor = std::function<bool(Lsn first_lsn, BytesRef bytes)>;
  virtual absl::Status ScanLog(PgId pg, TimelineId timeline, Lsn from,
                               const BoxcarVisitor& visit) const = 0;

  // The first_lsn of the last boxcar with first_lsn <= `lsn`: where a scan for `lsn` must start.
  // None() if there is none.
  virtual absl::StatusOr<Lsn> FloorBoxcar(PgId pg, TimelineId timeline, Lsn lsn) const = 0;

  // What a page is made of, newest history first in `visible`: versions whose (timeline, lsn) lie
  // in a range, oldest first, starting at the newest image if there is one.
  using Versions = absl::StatusOr<std::vector<PageVersion>>;
  Versions ReadVersions(PgId pg, PageNo page, const std::vector<LsnRange>& visible) const {
    return std::move(ReadVersions(pg, std::span(&page, 1), visible).front());
  }
  // The same for each of some pages, which costs less in rising order than one by one. More than
  // kMaxCachedPages are not kept in a cache: a coalescing replaces them, and a scan moves on.
  static constexpr size_t kMaxCachedPages = 8;
  virtual std::vector<Versions> ReadVersions(PgId pg, std::span<const PageNo> pages,
                                             const std::vector<LsnRange>& visible) const = 0;
  // The same without the bytes of images, which a store need not read or check then.
  virtual std::vector<Versions> ReadRuns(PgId pg, std::span<const PageNo> pages,
                                         const std::vector<LsnRange>& visible) const {
    std::vector<Versions> chains = ReadVersions(pg, pages, visible);
    for (Versions& chain : chains) {
      if (chain.ok() && !chain->empty() && IsImage(chain->front().kind)) Hollow(chain->front());
    }
    return chains;
  }

  // Every version that one timeline has of some pages, by page and newest first, until the visitor
  // says false. They are not kept in a cache.
  struct PageSpan {
    PgId pg;
    TimelineId timeline;
    PageNo first;
    Lsn up_to;  // of the first page only the versions at or below this
    PageNo last;
  };
  using VersionVisitor = std::function<bool(PageNo page, PageVersion version)>;
  virtual absl::Status ScanVersions(const PageSpan& span, const VersionVisitor& visit) const = 0;

  // The same for all pages of a timeline, without reading value files. The visitor may read and
  // write the store; the scan need not see those writes. Damaged entries are skipped, and the scan
  // then ends with DATA_LOSS.
  using KeyVisitor = std::function<bool(PageNo page, const VersionInfo& version)>;
  virtual absl::Status ScanKeys(PgId pg, TimelineId timeline, const KeyVisitor& visit) const = 0;
  // ScanKeys before a Reclaim with the same arguments, which may then skip its own scan.
  // REQUIRES: `visit` does not call Reclaim.
  virtual absl::Status ScanForReclaim(PgId pg, TimelineId timeline, bool /*urgent*/,
                                      const KeyVisitor& visit) {
    return ScanKeys(pg, timeline, visit);
  }

  // Returns the space of a timeline's dropped versions and log to the file system. `urgent`: the
  // disk is low. DATA_LOSS if ScanKeys finds damage; other errors as for Write.
  // REQUIRES: nobody else writes or drops versions of the timeline meanwhile. Boxcars may arrive.
  virtual absl::StatusOr<StoreUsage> Reclaim(PgId pg, TimelineId timeline, bool urgent) = 0;

  // What is in files whose damage was noticed since the last call. Cheap if there are none. A store
  // that cannot tell leaves this to reads and the scrub.
  struct Damage {
    PgId pg;
    TimelineId timeline;
    std::vector<PageNo> pages = {};  // with an unreadable version
    Lsn last_boxcar = Lsn::None();
  };
  virtual std::vector<Damage> FindDamage() { return {}; }

  // Meta entries whose key starts with `prefix`, by key.
  using MetaVisitor = std::function<void(std::string_view key, std::string_view value)>;
  virtual absl::Status ScanMeta(std::string_view prefix, const MetaVisitor& visit) const = 0;

  // Bytes on disk, for status and metrics.
  virtual uint64_t ApproximateBytes() const = 0;
  // Of what one timeline of a PG, or all of them, hold under their own keys: log and versions. Roughly,
  // and what was dropped lately may still be counted.
  virtual uint64_t ApproximateBytes(PgId pg, std::optional<TimelineId> timeline) const = 0;
  // The store refuses log while its file system has less free space than this.
  virtual uint64_t ReservedBytes() const { return 0; }
  // Stored log that becomes page versions without a second copy, coalesced or not.
  virtual uint64_t ReusableLogBytes() const { return 0; }

 protected:
  // A page that is built from this by mistake is DATA_LOSS. An empty kImage would give zeros.
  static void Hollow(PageVersion& image) {
    image.kind = VersionKind::kRecordImage;
    image.bytes = {};
  }
};

}  // namespace hexad::storage_node
