#include "compute/dynamodb/host/table_volume.h"

#include <utility>

#include "compute/dynamodb/host/snapshot_pages.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

using compute::SnapshotAt;
using compute::UserError;

constexpr size_t kMaxWritesPerCommit = 64;
constexpr size_t kMaxCommitBytes = size_t{4} << 20;  // of pages; the last write may exceed it
constexpr size_t kMaxSharedBytes = size_t{4} << 20;
constexpr int kDryRunsAfterMiss = 256;
constexpr Duration kLeaseTimeout = Duration::Seconds(5);

absl::Status AsUserError(UserError error, const absl::Status& cause) {
  return compute::MakeUserError(error, std::string(cause.message()));
}

}  // namespace

TableVolume::TableVolume(std::shared_ptr<compute::Database> database, Environment& environment)
    : database_(std::move(database)), environment_(environment) {
  INVARIANT(database_->AwaitWriterPlace(this, nullptr));
}

void TableVolume::Deliver(const Replies& replies, const absl::Status& fate) {
  for (Reply& reply : std::exchange(*replies, {}))
    reply.done(fate.ok() ? std::move(reply.result) : fate);
}

// The volume's threads must neither block nor drop its last handle.
TableVolume::Continuation TableVolume::InTask(Continuation next) {
  return [self = shared_from_this(), next = std::move(next)](const absl::Status& status) mutable {
    Environment& environment = self->environment_;
    environment.Post({},
                     [self = std::move(self), next = std::move(next), status] { next(status); });
  };
}

void TableVolume::Confirm(uint64_t lineage, const Replies& replies) {
  if (database_->is_past()) return Deliver(replies, absl::OkStatus());
  const auto finish = [this, lineage, replies](const absl::Status& leased) {
    Deliver(replies, leased.ok() ? database_->CheckLineage(lineage) : leased);
  };
  const auto lease = database_->volume().lease();
  if (lease == nullptr || lease->IsValid()) return finish(absl::OkStatus());
  lease->Confirm(kLeaseTimeout, InTask(finish));
}

// Returns nothing if what it had is of another snapshot.
Store::Loaded TableVolume::ExchangeLoaded(Lsn read_point, Store::Loaded loaded) {
  const absl::MutexLock lock(&mutex_);
  std::swap(loaded, loaded_);
  if (std::exchange(loaded_at_, read_point) != read_point) return {};
  return loaded;
}

void TableVolume::Read(const Plan& plan, Done done) {
  const auto snapshot = database_->Begin(SnapshotAt::kDurable);
  if (!snapshot.ok()) return done(AsUserError(UserError::kRetry, snapshot.status()));
  SnapshotPages pages(*database_, *snapshot);
  Store store(pages, environment_.WallClockMs(), 0);
  Store::Loaded loaded = ExchangeLoaded(snapshot->read_point, {});
  store.SwapLoaded(loaded);
  const auto replies = std::make_shared<std::vector<Reply>>();
  replies->push_back({std::move(done), store.Run(plan)});
  INVARIANT(store.pager().edited_bytes() == 0);
  if (store.pager().loaded_bytes() <= kMaxSharedBytes) {
    store.SwapLoaded(loaded);
    ExchangeLoaded(snapshot->read_point, std::move(loaded));
  }
  if (database_->is_replica()) return Deliver(replies, database_->Admit(*snapshot));
  Confirm(snapshot->lineage, replies);
}

void TableVolume::NoteMisses(size_t misses) {
  if (misses > 0) dry_runs_left_ = kDryRunsAfterMiss;
}

absl::Status TableVolume::DryRun(const Plan& plan) {
  ASSIGN_OR_RETURN(const compute::Snapshot snapshot, database_->Begin(SnapshotAt::kDurable));
  size_t misses = 0;
  SnapshotPages pages(*database_, snapshot, &misses);
  const auto result = Store(pages, environment_.WallClockMs(), 0).Run(plan);
  NoteMisses(misses);
  return result.status();
}

void TableVolume::Write(QueuedWrite write) {
  if (database_->is_past())
    return write.done(Invalid(
        "The past cannot be written, nor a backup; remove @LSN from the URL, or clone the volume"));
  // Writes fetch their pages side by side here, instead of one after the other in the queue.
  if (dry_runs_left_ > 0) {
    --dry_runs_left_;
    if (absl::Status failed = DryRun(*write.plan); absl::IsUnavailable(failed))
      return write.done(failed);
  }
  const absl::MutexLock lock(&mutex_);
  queue_.push_back(std::move(write));
  if (!std::exchange(is_draining_, true))
    environment_.Post({}, [self = shared_from_this()] { self->Drain(); });
}

// A commit that uses the disks' reserve has only writes that free space.
std::optional<TableVolume::QueuedWrite> TableVolume::Pop(std::optional<bool> frees_space) {
  const absl::MutexLock lock(&mutex_);
  if (queue_.empty() || frees_space == !queue_.front().frees_space) return std::nullopt;
  QueuedWrite write = std::move(queue_.front());
  queue_.pop_front();
  return write;
}

void TableVolume::Drain() {
  RunBatch();
  const absl::MutexLock lock(&mutex_);
  INVARIANT(is_draining_);
  is_draining_ = !queue_.empty();
  if (is_draining_) environment_.Post({}, [self = shared_from_this()] { self->Drain(); });
}

void TableVolume::RunBatch() {
  auto snapshot = database_->Begin(SnapshotAt::kNewest);
  const auto replies = std::make_shared<std::vector<Reply>>();
  if (!snapshot.ok()) {
    while (auto write = Pop(std::nullopt)) replies->push_back({std::move(write->done), ""});
    return Deliver(replies, AsUserError(UserError::kRetry, snapshot.status()));
  }
  size_t misses = 0;
  SnapshotPages pages(*database_, *snapshot, &misses);
  Store store(pages, environment_.WallClockMs(), environment_.NewTag());
  std::optional<bool> frees_space;
  while (auto write = Pop(frees_space)) {
    frees_space = write->frees_space;
    replies->push_back({std::move(write->done), store.Run(*write->plan)});
    if (replies->size() == kMaxWritesPerCommit || store.pager().loaded_bytes() > kMaxCommitBytes)
      break;
    if (absl::IsUnavailable(replies->back().result.status())) break;
  }
  NoteMisses(misses);
  environment_.CountPageWaits(misses);

  compute::WriteWindow window(kTablePageBytes);
  compute::Mtr mtr = LogChanges(store.pager().TakeChanges(), window);
  compute::Volume& volume = database_->volume();
  if (mtr.empty()) {
    const auto confirm = [this, lineage = snapshot->lineage, replies](const absl::Status& durable) {
      durable.ok() ? Confirm(lineage, replies)
                   : Deliver(replies, AsUserError(UserError::kRetry, durable));
    };
    if (volume.IsDurable(snapshot->read_point)) return confirm(absl::OkStatus());
    return volume.OnDurable(snapshot->read_point, InTask(confirm));
  }
  if (frees_space == true) mtr.UseReserve();
  mtr.set_clients(replies->size());
  if (const absl::Status ordered = database_->Commit(this, window, std::move(mtr), *snapshot);
      !ordered.ok())
    return Deliver(replies, ordered);
  const auto deliver = [replies](const absl::Status& durable) {
    const UserError error = compute::UserErrorOf(durable);
    const bool is_accurate =
        durable.ok() || error == UserError::kRetry || error == UserError::kCommitUnknown;
    Deliver(replies, is_accurate ? durable : AsUserError(UserError::kCommitUnknown, durable));
  };
  volume.OnDurable(snapshot->read_point, InTask(deliver));
}

}  // namespace hexad::dynamodb
