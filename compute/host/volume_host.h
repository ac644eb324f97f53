// A volume that is open in this process: one core (compute/core/paged_volume.h) behind one mutex,
// streams and page reads to the nodes, and a timer. A visit (volume_turn.h) gives the core an input
// under the mutex, and carries out what follows.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/core/paged_volume.h"
#include "compute/core/reads/page_scans.h"
#include "compute/engine.h"
#include "compute/host/blocking_volume.h"
#include "compute/host/callback_lane.h"
#include "compute/host/lease_host.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/storage_links.h"
#include "compute/replica/core/replica.h"

namespace hexad::compute {

class CacheFile;
class PageCalls;
class ScanCalls;

// Thread-safe. Held by shared_ptr; Close() before the last one goes.
class VolumeHost final : public BlockingVolume, public PageScans, public LinkListener {
 public:
  VolumeHost(std::shared_ptr<const ClusterNodes> nodes, VolumeEntry entry, OpenOptions options);
  ~VolumeHost() override;

  // Blocks until the volume can be written, or at least read, or it is told to stop. UNAVAILABLE
  // says what it waited for.
  absl::Status Open();
  // Ends every stream.
  void Close() override;

  absl::StatusOr<backtrack::CommitsAround> Locate(const backtrack::ForkTarget& target) override;
  absl::StatusOr<Backtracked> Backtrack(const backtrack::ForkTarget& target) override;
  // It also reads the volume's size limit again.
  absl::Status SetRetention(const quorum::Retention& retention) override;
  void PauseExpiry(Duration length) override;
  uint32_t page_size() const override { return entry_.page_size; }
  VolumeStatus Status() const override;
  VolumeStatistics Statistics() const override;
  bool ListenToAcks(const AckListener& listener) override;
  std::shared_ptr<WriterLease> lease() override { return lease_; }

  uint32_t pages_per_pg() const override { return entry_.pages_per_pg; }
  void Scan(PageScan scan, Done done) override;

  void OnLinkUp(StorageLink& link, Incarnation incarnation) override;
  void OnLinkDown(StorageLink& link) override;
  void OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) override;

 private:
  class Turn;
  class Past;

  bool Visit(Visitor visitor) override;
  bool Look(absl::FunctionRef<void(const PagedVolume&)> looker) const override;
  CommitTime WallClock() const override;
  bool ReadCacheFile(const DirectRead& read, std::span<char> buffer) override;
  std::weak_ptr<VolumeHost> Weak();
  void StartPageCalls();
  void StartCacheFile();
  // One lookup (backtrack::PastSource). RETRY unless the history is still that of `epoch`.
  absl::StatusOr<backtrack::CommitsAround> FindCommits(const compute::Locate& question,
                                                       std::optional<EpochId> epoch);
  void RecordBacktrack();
  void LetLastVdlBeTold();
  void ReleaseReadHold();
  void OnDeadline(Instant armed);
  Instant EmptyCommitDeadline() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<const ClusterNodes> nodes_;
  const VolumeEntry entry_;
  const OpenOptions options_;
  const std::shared_ptr<StorageLinks> links_ = std::make_shared<StorageLinks>(nodes_);
  const std::shared_ptr<ScanCalls> scan_calls_;
  const std::shared_ptr<LeaseHost> lease_;  // may be null
  std::shared_ptr<Event> open_event_;       // fixed after Open
  std::shared_ptr<PageCalls> page_calls_;   // fixed after Open
  std::shared_ptr<CacheFile> cache_file_;   // fixed after Open; may be null
  CallbackLane callbacks_;

  mutable absl::Mutex mutex_;
  const std::unique_ptr<replica::Replica> replica_ ABSL_PT_GUARDED_BY(mutex_);  // may be null
  PagedVolume volume_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::Status> open_status_ ABSL_GUARDED_BY(mutex_);  // once the event is set
  struct BacktrackWait {
    std::shared_ptr<Event> event;
    BacktrackEnded ended;
  };
  // Of the one that is under way.
  std::shared_ptr<BacktrackWait> backtrack_wait_ ABSL_GUARDED_BY(mutex_);
  struct LocateWait {
    std::shared_ptr<Event> event;
    backtrack::CommitsAround around;
  };
  absl::Mutex locating_ ABSL_ACQUIRED_BEFORE(mutex_);  // one at a time
  std::shared_ptr<LocateWait> locate_wait_ ABSL_GUARDED_BY(mutex_);
  // When the timer will call. Each one armed is earlier than all before it, so they are few: what
  // comes too early arms nothing that is there already.
  std::set<Instant> armed_ ABSL_GUARDED_BY(mutex_);
  Instant empty_commit_retry_at_ ABSL_GUARDED_BY(mutex_);
  std::pair<EpochId, CommitTime> begun_ ABSL_GUARDED_BY(mutex_);  // the last epoch, and when
  VolumeStatistics statistics_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const AckListener> ack_listener_ ABSL_GUARDED_BY(mutex_);
  std::map<PgId, Lsn> counted_up_to_ ABSL_GUARDED_BY(mutex_);  // boxcars in statistics_
  std::jthread node_lister_ ABSL_GUARDED_BY(mutex_);           // for the last NodesWanted
};

}  // namespace hexad::compute
