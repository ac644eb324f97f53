// A volume and its pages in one compute process, and the order in which MTRs are admitted.
//
// An MTR needs the newest image of every page that it writes. It is held back while a page is read,
// the volume grows, the cache is full of what is not durable, or the writer takes no more. What is
// held back is tried again, in its order, whenever something has changed, until its time is over.
//
//   TryCommit  --> at once: its LSN, or why not
//      |  must wait                              something changed
//      v                                            |      ^
//   Commit     --> [held back] --> tried again  ----+------+--> told: its LSN, why not, or RETRY
//
// Drivers: compute/host's VolumeHost, and the simulator. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/cache/core/cache_reads.h"
#include "compute/core/commit_receipts.h"
#include "compute/core/mtr.h"
#include "compute/core/redo_generator.h"
#include "compute/core/volume_pages.h"

namespace hexad::compute {

// What moves a read-only volume along the log, instead of polls: replica::Replica.
class LogFeed {
 public:
  virtual ~LogFeed() = default;
  // Gets each input after `pages`.
  virtual void Step(const VolumeInput& in, Instant now, VolumePages& pages, PagedEffects& out) = 0;
  // These two replace VolumeCore's.
  virtual void WaitFor(Lsn lsn, Instant now, CommitQueue::Done done, const VolumeCore& core,
                       PagedEffects& out) = 0;
  virtual void TakeAllWaiting(std::vector<CommitQueue::Waiter>& all) = 0;
  virtual Instant NextDeadline(const VolumePages& pages) const = 0;
  virtual void CheckInvariants() const = 0;
};

class PagedVolume {
 public:
  using Effects = PagedEffects;
  using CommitDone = std::function<void(const absl::StatusOr<Lsn>&)>;

  // When an MTR is to be committed.
  struct Terms {
    CommitTime time;           // the wall clock's
    std::optional<Lsn> after;  // only if this is the newest commit (Volume::CommitAfter)
  };

  // How far beyond its last PG a volume grows at once.
  static constexpr size_t kMaxGrowthPgs = 64;

  // REQUIRES: `feed` outlives this object, and is set if and only if options.is_replica.
  PagedVolume(VolumeCoreOptions options, size_t cache_bytes, LogFeed* feed = nullptr);

  void Step(const VolumeInput& in, Instant now, Effects& out);
  // True if the page that this segment gave is believed.
  bool Answered(uint64_t read, const SegmentAnswered& answered, Instant now, Effects& out);
  void FileAnswered(const std::vector<CacheReadResult>& results, Instant now, Effects& out);
  Instant NextDeadline(Instant now) const;
  void CheckInvariants() const;

  // Nothing: it would have to wait, and what it waits for has been begun.
  std::optional<absl::StatusOr<Lsn>> TryCommit(const Mtr& mtr, const Terms& terms, Instant now,
                                               Effects& out);
  // `done` is told once: the LSN, or why it was not committed.
  void Commit(Mtr mtr, const Terms& terms, Instant now, CommitDone done, Effects& out);
  void WaitFor(Lsn lsn, Instant now, CommitQueue::Done done, Effects& out);

  // Everybody who waits is told that it has ended; whoever comes later, too.
  void Close(Instant now, Effects& out);
  bool closed() const { return pages_.closed(); }

  VolumePages& pages() { return pages_; }
  const VolumePages& pages() const { return pages_; }
  const VolumeCore& core() const { return pages_.core(); }
  absl::Status WhyNoCommit(Instant now) const;
  Duration commit_timeout() const { return options_.commit_timeout; }
  // Its size limit. Users of Mtr::UseReserve enforce it themselves.
  void set_max_pages(uint64_t pages) { max_pages_ = pages; }
  std::optional<quorum::VolumeSpace> Space() const;
  uint64_t mtrs() const { return mtrs_; }
  uint64_t records() const { return records_; }
  // One more than the highest page that was written here or found written.
  uint64_t pages_seen() const { return std::max(pages_written_, pages_.pages_seen()); }
  const CommitReceipts& receipts() const { return receipts_; }
  // Nobody waits for a page, or to commit.
  bool idle() const { return commits_.empty() && pages_.idle(); }

 private:
  // Pages that stay cached while others are read for the same MTR: so each attempt brings it
  // closer, however small the cache is.
  struct Held {
    uint64_t cache = 0;  // which one (cache_serial_)
    std::vector<PageNo> pages;
  };
  // An MTR that is held back.
  struct Waiting {
    Mtr mtr;
    Terms terms;
    PagesOfMtr pages;
    Instant since;
    CommitDone done;
    Held held = {};
    std::string why = {};
  };
  // One attempt to commit: its outcome, or what holds it back.
  struct Attempt {
    std::optional<absl::StatusOr<Lsn>> outcome = std::nullopt;
    std::string why = {};
    bool full = false;  // and every other MTR, too
  };

  void Feed(const VolumeInput& in, Instant now, Effects& out);
  void TryAgain(Instant now, Effects& out);
  void TryCommits(Instant now, Effects& out);
  void End(const VolumePages::Lost& lost, Effects& out);

  absl::Status CheckMtr(const Mtr& mtr) const;
  Attempt AttemptCommit(const Mtr& mtr, const PagesOfMtr& pages, const Terms& terms, Held& held,
                        Instant now, Effects& out);
  bool AllCached(const std::vector<PageNo>& pages, Held& held, Instant now, Effects& out);
  Attempt Submit(const Mtr& mtr, CommitTime time, Instant now, Effects& out);
  Attempt WhyBlocked(quorum::MtrBlocked::Why why) const;
  void Apply(std::span<const quorum::PageChange> changes, const quorum::MtrIssued& issued,
             Instant now, Effects& out);
  void Release(Held& held);

  const VolumeCoreOptions options_;
  LogFeed* const feed_;
  VolumePages pages_;
  RedoGenerator redo_;
  std::deque<std::shared_ptr<Waiting>> commits_;  // as they came
  uint64_t tag_ = 0;
  uint64_t mtrs_ = 0;
  uint64_t records_ = 0;
  uint64_t pages_written_ = 0;
  uint64_t max_pages_ = UINT64_MAX;
  CommitReceipts receipts_;
  std::vector<CommitReceipts::Part> parts_;  // of the MTR that is being issued
};

}  // namespace hexad::compute
