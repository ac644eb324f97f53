// Which pages the cache file has, and where (docs/guides/caches.md).
//
//      +------------- Offer ---------------+
//      |    Expect              Arrive     v    TakeBatch             Update
//   absent --------> expected ---------> queued ---------> writing ----------> stored
//      ^                |                  |                  |                  |
//      +----------------+------------------+------------------+------------------+
//                                Forget, ForgetFrom, Clear
//
// In every state, an entry is the page's newest version, and durable. PageCache keeps that true: it
// offers only pages that it evicts, and forgets a page whenever a record touches it. An expected
// page is on its way from a node, and never passes through PageCache. Other pages from a node arrive
// here as they enter PageCache.
//
// The file is a log. Positions grow and are never reused, and its oldest part is dropped.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "compute/cache/core/cache_terms.h"
#include "quorum/base/bytes.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"
#include "quorum/messages.h"

namespace hexad::compute {

// A range of the file, in eight bytes with the alignment of a page number.
class CacheSlot {
 public:
  static constexpr uint32_t kUnitBytes = 16;

  // REQUIRES: both are multiples of kUnitBytes; 0 < bytes < 128 KiB.
  CacheSlot(uint64_t position, uint64_t bytes);

  uint64_t position() const { return ((uint64_t{high_} << 32 | low_) >> kSizeBits) * kUnitBytes; }
  uint32_t bytes() const { return low_ % (1U << kSizeBits) * kUnitBytes; }

 private:
  static constexpr int kSizeBits = 13;
  uint32_t high_;
  uint32_t low_;
};

struct CacheEntry {
  PageNo page;
  Lsn page_lsn;
  BytesRef image;
  quorum::PageForm form = quorum::PageForm::kWhole;  // of `image`, as received from a node
};

// The entry in PageForm::kWhole. Nothing if its bytes do not make its page.
std::optional<CacheEntry> ExpandEntry(CacheEntry entry, uint32_t page_size);

struct CacheBatch {
  std::vector<CacheEntry> entries;  // by page
  uint64_t live_bytes = 0;          // of the file's entries that are still indexed
};

// The file sends one after each batch, and whenever it has checked its disk.
struct CacheReport {
  using Stored = std::vector<std::pair<PageNo, CacheSlot>>;

  std::optional<Stored> batch = {};  // the pages that it could store
  uint64_t oldest = 0;               // earlier positions are gone
  uint64_t refresh_below = 0;        // earlier positions will be gone soon
  bool has_room = true;              // it can grow without dropping anything
  CacheFileUsage usage = {};
};

// The simulator scales these down.
struct CacheTuning {
  size_t batch_pages = 32;        // fewer stay queued
  size_t queue_bytes = 16 << 20;  // pages beyond this are not stored
  size_t max_pages = SIZE_MAX;    // in the index; further pages replace arbitrary ones
  uint32_t run_pages = 64;        // see DirectRead
  uint32_t warm_up_pages = 256;   // see WarmUp for these four
  uint32_t warm_up_runs = 4;
  uint64_t warm_up_after = 1024;
  uint64_t warm_up_rate = 50;
};

class CacheIndex {
 public:
  explicit CacheIndex(const CacheTuning& tuning) : tuning_(tuning) {}

  // REQUIRES: this is the page's newest version, and it is durable.
  void Offer(PageNo page, Lsn page_lsn, std::string_view image);
  struct Expected {
    uint64_t read = 0;  // its id
    Lsn read_at;
    Instant since;
  };
  // REQUIRES: no record or truncate above `read_at` has touched the page.
  void Expect(PageNo page, const Expected& expected) { expected_.insert_or_assign(page, expected); }
  // Ends that read. Nothing if the page has changed since it began.
  std::optional<Expected> TakeExpected(PageNo page, uint64_t read);
  // REQUIRES: as Offer, or TakeExpected has just returned its read.
  void Arrive(CacheEntry entry, uint32_t page_size);
  void CancelExpected() { expected_.clear(); }
  bool IsExpected(PageNo page) const { return expected_.contains(page); }
  // From a read that is younger than `age`.
  bool IsExpected(PageNo page, Duration age, Instant now) const {
    const auto expected = expected_.find(page);
    return expected != expected_.end() && now - expected->second.since < age;
  }
  size_t expected_pages() const { return expected_.size(); }

  void Forget(PageNo page);
  void ForgetFrom(PageNo first);
  void Clear() { ForgetFrom(PageNo(0)); }

  // Of a page that is queued or being written. Valid until the next non-const call other than Offer.
  const CacheEntry* FindPending(PageNo page) const;
  std::optional<CacheSlot> FindStored(PageNo page) const;
  bool ExpiresSoon(CacheSlot slot) const { return slot.position() < file_.refresh_below; }

  // One at a time: the next follows the report of this one.
  std::optional<CacheBatch> TakeBatch();
  void Update(CacheReport report);

  // Whether a page that arrives now would be stored.
  bool is_accepting() const { return file_.usage.problem.empty() && !is_backlogged_; }
  // Whether pages that nobody has asked for would be stored, and displace nothing.
  bool has_room() const {
    return file_.has_room && !is_backlogged_ && stored_.size() < tuning_.max_pages;
  }
  const CacheFileUsage& usage() const { return file_.usage; }
  size_t stored_pages() const { return stored_.size(); }
  void CheckInvariants() const;

 private:
  using Slots = absl::btree_map<PageNo, CacheSlot>;

  bool Admit(PageNo page, size_t bytes, size_t page_size);
  Slots::iterator Erase(Slots::iterator entry);
  void Sweep(size_t steps);

  const CacheTuning tuning_;
  absl::btree_map<PageNo, Expected> expected_;
  std::map<PageNo, CacheEntry> queued_;   // has no page of `writing_`
  std::map<PageNo, CacheEntry> writing_;  // the batch in flight, less what was forgotten since
  size_t queued_bytes_ = 0;               // may include some of entries that were forgotten
  bool is_writing_ = false;               // a batch is in flight, even if `writing_` is empty
  bool is_backlogged_ = false;            // `queued_` has been half full since the last batch
  Slots stored_;                          // may include expired slots until they are swept
  uint64_t live_bytes_ = 0;               // the sum over `stored_`
  PageNo sweep_from_;
  CacheReport file_;  // the last one, without its batch
};

}  // namespace hexad::compute
