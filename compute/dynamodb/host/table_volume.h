// Runs plans on one volume, and decides when a client may see their results.
//
//   read    on the durable snapshot. Its result counts once the lease and the lineage are confirmed.
//   write   joins a queue, which runs on the newest snapshot as one commit. Each result, also an error,
//           counts once that commit is durable. If nothing changed, the snapshot must become durable
//           and is then confirmed like a read's.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/api/plan.h"
#include "compute/pages/database.h"

namespace hexad::dynamodb {

// Thread-safe.
class Environment {
 public:
  virtual ~Environment() = default;
  // Never within this call. A task may block.
  virtual void Post(Duration delay, std::function<void()> task) = 0;
  virtual uint64_t WallClockMs() = 0;
  // For Store. No other call, in any process, is likely to return the same.
  virtual uint32_t NewTag() = 0;
  // The queue had to wait for pages.
  virtual void CountPageWaits(size_t count) = 0;
};

// Thread-safe.
class TableVolume : public std::enable_shared_from_this<TableVolume> {
 public:
  // After any error but COMMIT_UNKNOWN, the plan has had no effect.
  using Done = std::function<void(absl::StatusOr<std::string>)>;
  struct QueuedWrite {
    std::shared_ptr<const Plan> plan;
    Done done;
    bool frees_space = false;
  };

  TableVolume(std::shared_ptr<compute::Database> database, Environment& environment);

  compute::Database& database() const { return *database_; }
  // Both may block.
  void Read(const Plan& plan, Done done);
  void Write(QueuedWrite write);
  // Runs on the durable snapshot, and discards the changes. The result is not confirmed.
  absl::Status DryRun(const Plan& plan);

 private:
  struct Reply {
    Done done;
    absl::StatusOr<std::string> result;
  };
  using Replies = std::shared_ptr<std::vector<Reply>>;
  using Continuation = std::function<void(const absl::Status&)>;

  static void Deliver(const Replies& replies, const absl::Status& fate);
  Continuation InTask(Continuation next);
  void Confirm(uint64_t lineage, const Replies& replies);
  Store::Loaded ExchangeLoaded(Lsn read_point, Store::Loaded loaded);
  void NoteMisses(size_t misses);
  std::optional<QueuedWrite> Pop(std::optional<bool> frees_space);
  void RunBatch();
  void Drain();

  const std::shared_ptr<compute::Database> database_;
  Environment& environment_;
  std::atomic<int> dry_runs_left_ = 0;  // since the last cache miss

  absl::Mutex mutex_;
  // By earlier reads. No LSN is used twice, so it identifies the pages.
  Lsn loaded_at_ ABSL_GUARDED_BY(mutex_);
  Store::Loaded loaded_ ABSL_GUARDED_BY(mutex_);
  std::deque<QueuedWrite> queue_ ABSL_GUARDED_BY(mutex_);
  // Drain is posted or runs. Always so while the queue has a write.
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::dynamodb
