// The newest image of the pages that the writer works on, within a bound.
//
// Which pages may leave. A page here may be ahead of storage: its last record may not yet be
// durable, and then no segment can be asked for it. So a page leaves only if its page LSN <= VDL.
// (Verbitski 2017, section 4.2.3 prints the opposite sign; its stated purpose and 2018, section 3.1
// say this.) When everything is ahead of the VDL the cache exceeds its bound until the VDL moves;
// the host holds back new MTRs meanwhile (see crowded()).
//
//            Insert (read from storage at R <= VDL)
//   absent  -------------------------------------->  cached, page LSN <= VDL  --+  Apply
//      ^                                                  |        ^            |
//      +----------- second chance (CLOCK) ----------------+        | VdlMoved   v
//                                                              cached, page LSN > VDL: stays
//
// Truncates are kept as well until they are durable: a page that was not cached when it was
// truncated is still there in storage, and must come in as zeros.
//
// Pages that no record ever named are zeros, and need not be read to be known. Which they are is
// told by any answer of a segment: it was whole up to some VDL, so it has seen every page that was
// written by then, and what this writer has written since is applied here.
//
// Evicted pages go to the cache file (cache_index.h), and every record removes its pages from there.
//
// Deterministic: the same calls evict the same pages. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "compute/core/page_frames.h"
#include "quorum/log/record.h"

namespace hexad::compute {

struct KeptPage {
  Lsn page_lsn;  // of the last record that changed it, perhaps a truncate; None(): there is none
  std::string_view image;
};

class CacheIndex;

class PageCache {
 public:
  // Evicted pages go to `file`, if there is one. It starts empty. REQUIRES: it outlives this object.
  PageCache(uint32_t page_size, size_t limit_bytes, Lsn vdl, CacheIndex* file = nullptr);

  // nullptr if absent. Gives the page its second chance. Valid until the next non-const call.
  const KeptPage* Find(PageNo page);
  // The same without the second chance.
  const KeptPage* Peek(PageNo page) const;
  bool Contains(PageNo page) const { return frame_of_.contains(page); }

  // A page as storage has it at `read_at`, the VDL of some earlier moment. Truncates issued above
  // `read_at` are applied to it. REQUIRES: absent, one page long, page_lsn <= read_at, and nothing
  // else was inserted for this page since `read_at` was chosen.
  void Insert(PageNo page, const KeptPage& read, Lsn read_at);
  // A record of an issued MTR. REQUIRES: image, delta and shift: the page is cached; LSNs rise per
  // page; new page: no read of it from storage that has begun is inserted later. A page that only
  // becomes zeros, and is not cached, is noted like a truncate.
  void Apply(const quorum::RecordView& record);
  // A replica's Apply: the record is durable, and counts only if its page is cached. A page that it
  // does not fit, or that it truncates, leaves. REQUIRES: no page is pinned; no read of the page
  // from storage that has begun is inserted later.
  void Replay(const quorum::RecordView& record);
  // Pages that were new may have taken the cache beyond its bound. Once an MTR is applied whole.
  void Applied() { EvictWhileAboveLimit(); }

  // A read from storage at the VDL of some moment since this cache began was answered: no page of
  // that PG from `pages_seen` on was written by then (quorum::PageRead).
  void StorageHasSeen(size_t pg, uint64_t pages_seen);
  // No record names it: Insert() it as zeros. False: it may have been written.
  bool IsNew(size_t pg, PageNo page) const;

  // A pinned page stays, whatever its LSN. Counted. REQUIRES: cached.
  void Pin(PageNo page);
  void Unpin(PageNo page);
  // The page leaves now, if it is cached and may leave.
  void Uncache(PageNo page);
  // The same, and it does not go to the cache file.
  void Discard(PageNo page);

  void VdlMoved(Lsn vdl);
  // No read from storage at or below `read_at` is under way any more: older truncates are
  // forgotten.
  void ForgetTruncatesUpTo(Lsn read_at);
  // The volume has grown; this is the first new page. What was truncated before has no record in
  // the new PG: its pages start without any.
  void Grown(PageNo first_new);
  // A truncate or a clear that is not durable has made the page zeros. REQUIRES: it is absent.
  bool IsAheadOfStorage(PageNo page) const;
  bool has_truncates() const { return !truncates_.empty() || !cleared_.empty(); }

  // Far above its bound: take no more MTRs until VDL has moved.
  bool crowded() const { return size_bytes() > 2 * limit_bytes_ && nothing_to_evict_; }
  size_t size_bytes() const { return frame_of_.size() * page_size_; }
  // Of memory, with room for pages that are not there.
  size_t held_bytes() const { return images_.size() * page_size_; }
  size_t pages() const { return frame_of_.size(); }
  void CheckInvariants() const;

 private:
  struct Frame {
    PageNo page;
    KeptPage content;
    uint32_t pins = 0;
    bool used = false;  // since the hand passed last
    bool occupied = false;
  };
  struct PendingTruncate {
    PageNo from;
    Lsn lsn;
    std::optional<PageNo> end;  // the volume's end then, if it has grown since
  };

  bool MayLeave(const Frame& frame) const {
    return frame.pins == 0 && frame.content.page_lsn <= vdl_;
  }
  // REQUIRES: absent. The image is the caller's to fill.
  size_t Place(PageNo page, Lsn page_lsn);
  size_t TakeFrame();
  void EvictWhileAboveLimit();
  // What the cache had beyond its bound.
  void DropUnusedFrames();
  bool EvictOne();
  void Evict(size_t index);
  void ForgetInFile(const quorum::RecordView& record);
  void Free(size_t index);
  void Truncate(PageNo from, Lsn lsn);

  uint32_t page_size_;
  size_t limit_bytes_;
  Lsn vdl_;
  CacheIndex* file_;
  // Small nodes that stay for long would each keep a page of freed memory around them from the system.
  std::pmr::unsynchronized_pool_resource nodes_;
  std::pmr::unordered_map<PageNo, size_t> frame_of_{&nodes_};  // looked up only, never walked
  std::vector<Frame> frames_;
  PageFrames images_;  // of each frame
  std::vector<size_t> free_;
  size_t hand_ = 0;
  std::unordered_map<size_t, uint64_t> pages_seen_;  // by PG; looked up only
  uint64_t pages_applied_ = 0;              // one more than the highest page that was applied here
  std::vector<PendingTruncate> truncates_;  // by LSN
  // Pages that became zeros while they were not cached, as truncates_ tells of many.
  std::deque<std::pair<Lsn, PageNo>> cleared_;    // by LSN
  std::unordered_map<PageNo, Lsn> newest_clear_;  // looked up only
  bool nothing_to_evict_ = false;  // a whole round found none; reset when that may change
};

}  // namespace hexad::compute
