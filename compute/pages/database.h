// A volume as a database: snapshots without locks, one writer at a time, commits that pipeline.
//
//   read     a transaction pins a snapshot: the newest commit that was ordered, or the newest that
//            is durable. Whoever tells a client what it saw of the first waits until that is
//            durable.
//   write    one connection at a time holds the writer's place. It is given only to who has seen
//            the newest commit: what was computed from an older one cannot be committed.
//   commit   the window becomes one MTR. When the volume has ordered it, the writer's place is
//            free again: the next transaction runs while this one travels to the storage nodes.
//
// The volume may change beneath: a backtrack, an opening with a higher epoch that leaves out what
// was not durable, somebody who writes pages without SQL. Each ends this database's *lineage*:
// transactions that are open fail with RETRY, and connections forget the pages that they hold.
// On a replica every commit is somebody else's, so the lineage ends only when the last commit that it
// saw has left the history.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/pages/expected_writers.h"
#include "compute/pages/pending_pages.h"
#include "compute/pages/replica_hooks.h"
#include "compute/pages/write_window.h"

namespace hexad::compute {

enum class SnapshotAt : uint8_t {
  kNewest,   // the newest commit: what a writer needs. What it shows may not be durable yet.
  kDurable,  // the newest durable commit: nobody has to wait for anything
};

struct Snapshot {
  Lsn read_point;
  uint64_t lineage = 0;
  std::shared_ptr<const ReadView> view;  // holds garbage collection back
};

// Thread-safe. A volume has one Database in a process.
class Database {
 public:
  explicit Database(std::shared_ptr<Volume> volume, ReplicaHooks hooks = {});
  // Read-only. Its pages agree only if `read_point` ends a commit: see LastCommitUpTo.
  static absl::StatusOr<std::shared_ptr<Database>> AsOf(std::shared_ptr<Volume> volume,
                                                        Lsn read_point, ReplicaHooks hooks = {});

  uint32_t page_size() const { return page_size_; }
  bool is_past() const { return fixed_ != nullptr; }
  bool is_replica() const { return hooks_.admit != nullptr; }
  bool read_only() const { return is_past() || is_replica(); }
  const std::string& replica_refusal() const { return hooks_.refusal; }
  Volume& volume() const { return *volume_; }
  // Nobody else has the volume any more: it is closed.
  bool has_volume_alone() const { return volume_.use_count() == 1; }

  // May wait, after the volume has changed beneath, until its newest commit is durable: RETRY if it
  // is not in time.
  absl::StatusOr<Snapshot> Begin(SnapshotAt kind);
  // The page as of the snapshot. RETRY: the snapshot's lineage has ended.
  absl::StatusOr<std::string> Read(PageNo page, const Snapshot& snapshot);
  // RETRY: the lineage has ended, even if no transaction has noticed yet.
  absl::Status CheckLineage(uint64_t lineage) const;
  // On a replica: why no statement may begin, in the transaction that has this snapshot, if any.
  absl::Status Admit(const std::optional<Snapshot>& snapshot);
  absl::StatusOr<Backtracked> Backtrack(const backtrack::ForkTarget& target) const;

  enum class WriterPlace : uint8_t {
    kGiven,
    kTaken,  // by another connection
    kStale,  // the snapshot is not the newest commit any more: begin again
  };
  // `who` is compared, never followed. Not for who would overtake those that wait.
  WriterPlace TakeWriterPlace(const void* who, const Snapshot& snapshot);
  // To have the place in turn, before the transaction begins: true if it is `who`'s now. Otherwise
  // `granted` is called when it is, once, on the thread of who left it.
  bool AwaitWriterPlace(const void* who, std::function<void()> granted);
  // Whoever waits longest is next. Ends `who`'s own waiting as well; no effect if there was none.
  void LeaveWriterPlace(const void* who);
  bool WriterPlaceTaken() const;
  bool HasWriterPlace(const void* who) const;
  // It has the place, and somebody waits for it.
  bool HoldsOthersUp(const void* who) const;
  const std::shared_ptr<ExpectedWriters>& expected_writers() const { return expected_; }

  // Orders `mtr`, the log of the window, takes its pages, and makes `snapshot` the result: its read point is
  // the commit. Does not wait for durability. The errors of Volume::CommitAfter. REQUIRES: `who` has the writer's
  // place.
  absl::Status Commit(const void* who, WriteWindow& window, Mtr mtr, Snapshot& snapshot);

 private:
  // False if the volume is not as this database left it, and was not looked at since.
  bool IsAsLeft() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status FollowVolume();
  Snapshot BeginOnReplica();
  absl::Status HistoryLeft() const;
  std::shared_ptr<const ReadView> PinDurable() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<Volume> volume_;
  const uint32_t page_size_;
  const ReplicaHooks hooks_;
  const std::shared_ptr<ExpectedWriters> expected_ = std::make_shared<ExpectedWriters>(volume_);
  std::shared_ptr<const ReadView> fixed_;  // AsOf: the one snapshot that there is

  mutable absl::Mutex mutex_;
  PendingPages pending_ ABSL_GUARDED_BY(mutex_);
  uint64_t lineage_ ABSL_GUARDED_BY(mutex_) = 1;
  Lsn newest_ ABSL_GUARDED_BY(mutex_);  // of this lineage, durable or not
  // The volume may be ahead of newest_ by this.
  bool committing_ ABSL_GUARDED_BY(mutex_) = false;
  const void* writer_ ABSL_GUARDED_BY(mutex_) = nullptr;
  struct Waiter {
    const void* who;
    std::function<void()> granted;
  };
  std::deque<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  // Snapshots of one read point share it.
  std::weak_ptr<const ReadView> last_view_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
