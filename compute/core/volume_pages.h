// The pages of a volume in one compute process: the volume's core, the cache of the newest images,
// and the reads that fill it.
//
// A page is read from storage once, at the VDL of that moment, for everybody who waits for it; an
// older version than the newest one is read for one reader and not kept. Who reads in order finds
// the next pages there (read_ahead.h). A read of the cache file is a fetch like any other, so the
// same rules protect it from records that arrive meanwhile.
//
// A handle with `only_at` caches the pages as of that LSN instead. Those never change, so its cache
// outlives every move of the VDL, and it refuses reads at any other LSN.
//
//   TryRead  --> at once: the page, or why not
//      |  must be read                        an answer, or the core has changed
//      v                                         |      ^
//   Read     --> [waits] --> tried again --------+------+--> told: the page, or why not
//
// Part of PagedVolume, which admits MTRs. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/cache/core/file_tier.h"
#include "compute/core/mtr.h"
#include "compute/core/page_cache.h"
#include "compute/core/page_reads.h"
#include "compute/core/page_snapshot.h"
#include "compute/core/read_ahead.h"
#include "compute/core/reads/direct_read.h"
#include "compute/core/reads/page_runs.h"
#include "compute/core/volume_core.h"

namespace hexad::compute {

// What follows from an input, to be carried out in this order.
struct PagedEffects {
  // An MTR that was given its LSNs. Valid while the effects are carried out.
  struct Ordered {
    const Mtr* mtr = nullptr;
    CommitTime time;
  };
  VolumeCore::Effects volume;
  std::vector<Ordered> ordered;  // one for each MtrIssued in `volume`
  std::vector<PageReads::Ask> asks;
  std::vector<CacheRead> file_reads;
  std::vector<std::function<void()>> told;  // to be called, with no lock held
};

class VolumePages {
 public:
  using Effects = PagedEffects;
  using ReadDone = std::function<void(absl::StatusOr<PageSnapshot>)>;
  // Nobody can commit who needs this page.
  struct Lost {
    PageNo page;
    absl::Status why;
  };

  // The read point of who wants a page as this writer last left it, durable or not.
  static constexpr Lsn kNewest = Lsn::Max();
  static constexpr Duration kReadTimeout = Duration::Seconds(8);

  VolumePages(const VolumeCoreOptions& options, size_t cache_bytes);
  // The driver then carries out `file_reads`, and after each input file_index()'s batch. REQUIRES:
  // before the first input.
  void UseCacheFile(const CacheTuning& tuning);
  CacheIndex* file_index() { return file_ == nullptr ? nullptr : &file_->index; }

  void Step(const VolumeInput& in, Instant now, Effects& out);
  // True if the page that this segment gave is believed.
  bool Answered(uint64_t read, const SegmentAnswered& answered, Instant now, Effects& out);
  void FileAnswered(const CacheReadResult& result, Instant now, Effects& out);
  // Everybody who waits tries once, if something has changed: what must wait again does so for the
  // next change. True if something has.
  bool TryAgain(Instant now, Effects& out);
  Instant NextDeadline(Instant now) const;
  void CheckInvariants() const;
  void Close(Instant now, Effects& out);

  // Nothing: it must be read from storage first, or nothing can be read for a moment.
  std::optional<absl::StatusOr<PageSnapshot>> TryRead(PageNo page, Lsn read_point, Instant now,
                                                      Effects& out);
  enum class Ahead : uint8_t { kYes, kNo };  // whether a read may be part of a scan
  // `done` is told once.
  void Read(PageNo page, Lsn read_point, Instant now, ReadDone done, Effects& out,
            Ahead ahead = Ahead::kYes);
  // Read, past the cache: the snapshot has the page's checksum for its bytes.
  void ReadDigest(PageNo page, Lsn read_point, Instant now, ReadDone done, Effects& out);
  // See DirectReads. The driver reads the pages of the cache file, and reports a read that has
  // succeeded. It awaits the missing pages, or else those that it cannot read without blocking.
  std::optional<DirectRead> StartDirectRead(const DirectRequest& request, Lsn read_point) const;
  void Await(const DirectRead& read, RunWaits::Done done, Instant now, Effects& out);
  void DirectReadDone(const DirectRead& read, Duration took, Instant now, Effects& out);
  // The newest version is in memory or in the cache file.
  bool IsCached(PageNo page) const;
  // Can something be read there? Pin it then.
  absl::Status CheckReadPoint(Lsn read_point) const;
  void Pin(Lsn read_point, Instant now, Effects& out);
  void Unpin(Lsn read_point, Instant now, Effects& out);  // REQUIRES: pinned
  // Of a snapshot: it is not known from a moment ago how far the volume is (AskAgain).
  bool WantsRefresh(Instant now) const;
  // Told once, when something has changed that somebody may have waited for.
  void OnChange(std::function<void()> done) { watchers_.push_back(std::move(done)); }

  // --- for a replica's LogFeed
  // Reads continue under this snapshot. The cache stays if its read point is the VDL.
  void Adopt(backtrack::OpenedReadOnly snapshot, Instant now, Effects& out);
  // The next record above the VDL. REQUIRES: Advance follows, before any other call.
  void Replay(const quorum::RecordView& record);
  void Advance(Lsn commit, Instant now, Effects& out);
  // The segments have refused a read for its epoch. It waits for the next snapshot.
  bool has_stale_epoch() const { return stale_epoch_; }
  bool TakeStaleEpoch() { return std::exchange(stale_epoch_, false); }

  // --- for who admits MTRs
  // nullptr: it is being read, or nothing can be read for a moment. REQUIRES: the page's PG exists.
  const KeptPage* FindOrFetch(PageNo page, Instant now, Effects& out, bool ahead = false);
  // The writer clears a page that may not be cached: what is being read of it is not its newest
  // image any more. Whoever waits for that tries again.
  void Renew(PageNo page, Instant now, Effects& out);
  // A page has come, or will not, since this was asked last.
  bool TakeFetched() { return std::exchange(fetched_, false); }
  std::vector<Lost> TakeLost() { return std::exchange(lost_, {}); }
  PageCache* cache() { return cache_.get(); }  // nullptr until something can be read
  const PageCache* cache() const { return cache_.get(); }
  uint64_t cache_serial() const { return cache_serial_; }  // counts the caches

  const VolumeCore& core() const { return core_; }
  VolumeCore& core() { return core_; }
  PageSources& sources() { return storage_.sources(); }
  bool closed() const { return closed_; }
  bool idle() const { return reads_.empty() && fetches_.empty(); }  // nobody waits for a page
  uint64_t cache_hits() const { return cache_hits_; }
  uint64_t cache_misses() const { return cache_misses_; }
  uint64_t hedged_reads() const { return storage_.hedged(); }
  uint64_t home_reads() const { return storage_.from_home(); }
  ReadStatistics read_statistics() const;
  // One more than the highest page that was found written.
  uint64_t pages_seen() const { return pages_seen_; }

 private:
  struct Reader {
    PageNo page;
    Lsn read_point;
    Instant deadline;
    ReadDone done;
    bool digest_only = false;
    bool past_cache = digest_only;  // the newest version is of no use
    Ahead ahead = Ahead::kYes;
  };
  // A read from storage, or from the cache file.
  struct Fetching {
    PageNo page;
    Lsn read_at;
    Instant since;
    bool newest = true;  // for the cache
    std::vector<Reader> readers = {};
  };
  void LearnFrom(const VolumeInput& in);
  void Follow(size_t first, Instant now, Effects& out);
  void Follow(PageReads::Effects reads, Instant now, Effects& out);
  void On(const ReadsRestart& restart, Instant now, Effects& out);
  void On(const quorum::VdlMoved& moved);
  void Tick(Instant now, Effects& out);

  // The read point of a fetch for the caches.
  Lsn CachedLsn() const { return only_at_.value_or(core_.vdl()); }
  absl::Status CheckRead(PageNo page, Lsn read_point) const;
  std::optional<absl::StatusOr<PageSnapshot>> ReadCached(const Reader& reader, Instant now,
                                                         Effects& out);
  void Serve(Reader reader, Instant now, Effects& out);
  // Who a page is read for.
  enum class For : uint8_t { kOneReader, kDigest, kCache, kCacheAhead };
  uint64_t Fetch(PageNo page, Lsn read_at, For whom, Instant now, Effects& out);
  void Fetched(uint64_t read, const absl::StatusOr<quorum::PageRead>& page, Instant now,
               Effects& out);
  void FetchAhead(const Reader& reader, bool empty, Instant now, Effects& out);
  void FetchRange(ReadAhead::Range range, Instant now, Effects& out);
  bool FetchFromFile(PageNo page, Instant now, Effects& out);
  void FileMissed(uint64_t read, Instant now, Effects& out);
  void EndRunWaits(Instant now, Effects& out);
  bool CanFetch() const { return CheckReadPoint(kNewest).ok() && !core_.between_epochs(); }
  // REQUIRES: there is a cache file, and something can be read.
  PageRuns Runs() { return {core_, *cache_, *file_, storage_.sources(), newest_, CachedLsn()}; }
  void CountFetch(uint64_t read, Instant now, ReadStatistics::Source& source);
  void DropFetches(Instant now, Effects& out);
  void Failed(Reader reader, const absl::Status& why, Instant now, Effects& out);
  bool IsOurOwnEpoch(const absl::Status& refusal) const;

  const quorum::Manifest named_;
  const size_t cache_bytes_;
  const std::optional<Lsn> only_at_;
  VolumeCore core_;
  bool closed_ = false;
  bool changed_ = false;  // somebody who waits should try again

  std::unique_ptr<FileTier> file_;    // may be null
  std::unique_ptr<PageCache> cache_;  // from the first ReadsRestart on
  uint64_t cache_serial_ = 0;
  PageReads storage_;
  std::map<uint64_t, Fetching> fetches_;  // by the number of their read
  std::map<PageNo, uint64_t> newest_;     // the fetch for the cache that is under way
  ReadAhead ahead_;
  std::vector<Reader> reads_;  // that wait for a change
  std::vector<std::function<void()>> watchers_;
  std::vector<Lost> lost_;
  bool fetched_ = false;
  bool stale_epoch_ = false;
  uint64_t cache_hits_ = 0;
  uint64_t cache_misses_ = 0;
  uint64_t hits_after_fetch_ = 0;  // of cache_hits_
  ReadStatistics statistics_;      // of fetches
  uint64_t pages_seen_ = 0;
};

}  // namespace hexad::compute
