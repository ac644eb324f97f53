// A volume replica: keeps the page cache of a read-only handle current by applying the log to it
// (Verbitski 2017, section 4.2.4; docs/internals/replication.md). The log comes from the segments, so the
// writer does no work for it.
//
// The handle's VDL is the *applied LSN*: a durable commit, at which every cached page is current.
//
//   the follower reports     the applied LSN        the cache
//   commits                  rises to the last      cached pages are changed; others are skipped
//   a snapshot, at that LSN  stays                  stays: a new epoch, PG or membership
//   a snapshot elsewhere     jumps there            is dropped: a backtrack, or too much log
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "compute/core/commit_queue.h"
#include "compute/core/paged_volume.h"
#include "compute/follow/core/follower.h"

namespace hexad::replica {

struct ReplicaOptions {
  AzId zone = {};  // reads the log from members there, while they respond; empty: from any
  // Between two requests to a PG. Under load it bounds the nodes' work, and adds to the lag.
  Duration pace = Duration::Millis(4);
  size_t max_backlog_bytes = size_t{16} << 20;      // further behind, it jumps
  size_t request_bytes = quorum::kMaxLogPartBytes;  // REQUIRES: no boxcar is larger
  Duration wait_timeout = Duration::Seconds(10);
  uint64_t seed = 1;
};

class Replica final : public compute::LogFeed {
 public:
  using Effects = compute::PagedEffects;

  // A segment responds to a waiting request within a second, even if nothing is new.
  static constexpr Duration kSilenceLimit = Duration::Seconds(2);

  explicit Replica(ReplicaOptions options);

  void Step(const compute::VolumeInput& in, Instant now, compute::VolumePages& pages,
            Effects& out) override;
  // `done`: OK once `lsn` is applied; RETRY if it is not on the history; COMMIT_UNKNOWN after the
  // timeout. A wait for the LSN after the applied one ends with every move, forward or back.
  void WaitFor(Lsn lsn, Instant now, compute::CommitQueue::Done done,
               const compute::VolumeCore& core, Effects& out) override;
  void TakeAllWaiting(std::vector<compute::CommitQueue::Waiter>& all) override;
  Instant NextDeadline(const compute::VolumePages& pages) const override;
  void CheckInvariants() const override;

  // It has every commit that a segment had reported as durable so long ago. Nothing at first.
  std::optional<Duration> Lag(Instant now) const;
  // What it waits for, for people; empty while it reads the log.
  std::string Describe() const { return follower_.has_value() ? follower_->Describe() : ""; }
  uint64_t applied_commits() const { return applied_commits_; }
  uint64_t jumps() const { return jumps_; }
  size_t buffered_bytes() const { return follower_.has_value() ? follower_->buffered_bytes() : 0; }
  // Of the log that was applied on the way to one reported VDL.
  size_t backlog_bytes() const { return target_.has_value() ? target_->applied_bytes : 0; }

 private:
  // A VDL that a segment has reported, and that is not applied yet.
  struct Target {
    Lsn vdl;
    Instant reported_at;
    size_t applied_bytes = 0;  // since then
  };
  using Sends = follow::Follower::Effects;

  void Start(const compute::VolumeCore& core, Instant now, Sends& sends);
  void Adopt(backtrack::OpenedReadOnly snapshot, Instant now, compute::VolumePages& pages,
             Effects& out);
  void Apply(const follow::Commits& commits, Instant now, compute::VolumePages& pages,
             Effects& out);
  void TrackLag(Lsn applied, Instant now, Sends& sends);
  bool IsCurrent(Instant now) const;
  void Wait(compute::CommitQueue::Waiter waiter, const compute::VolumeCore& core, Effects& out);
  void ExpireWaits(Instant now, const compute::VolumeCore& core, Effects& out);

  const ReplicaOptions options_;
  std::map<NodeId, Incarnation> connected_;   // until the follower starts
  std::optional<follow::Follower> follower_;  // once the volume is open
  compute::CommitQueue waiting_;
  std::optional<Target> target_;
  std::optional<Instant> current_at_;
  uint64_t applied_commits_ = 0;
  uint64_t jumps_ = 0;
};

}  // namespace hexad::replica
