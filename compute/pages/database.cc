#include "compute/pages/database.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/baton.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

constexpr Duration kFollowTimeout = Duration::Seconds(10);

absl::Status LineageEnded() {
  return MakeUserError(UserError::kRetry,
                       "the volume went back or was opened again since this transaction began");
}

bool IsInHistory(const VolumeStatus& status, Lsn commit) {
  return status.history.has_value() && status.history->path.CanForkAt(commit);
}

}  // namespace

Database::Database(std::shared_ptr<Volume> volume, ReplicaHooks hooks)
    : volume_(std::move(volume)),
      page_size_(volume_->page_size()),
      hooks_(std::move(hooks)),
      pending_(page_size_),
      newest_(volume_->vdl()) {}

absl::StatusOr<std::shared_ptr<Database>> Database::AsOf(std::shared_ptr<Volume> volume,
                                                         Lsn read_point, ReplicaHooks hooks) {
  auto view = volume->PinReadPointAt(read_point);
  if (!view.ok()) return view.status();
  auto database = std::make_shared<Database>(std::move(volume), std::move(hooks));
  database->fixed_ = *std::move(view);
  return database;
}

bool Database::IsAsLeft() const { return committing_ || volume_->newest() == newest_; }

// Somebody else ordered commits whose pages are not here: they can be read once they are durable.
absl::Status Database::FollowVolume() {
  const Lsn found = volume_->newest();
  if (found > volume_->vdl()) {
    const absl::Status durable = volume_->WaitDurable(found, kFollowTimeout);
    if (!durable.ok()) return durable;
  }
  const absl::MutexLock lock(&mutex_);
  if (IsAsLeft()) return absl::OkStatus();
  pending_.Clear();
  newest_ = found;
  ++lineage_;
  return absl::OkStatus();
}

std::shared_ptr<const ReadView> Database::PinDurable() {
  auto view = last_view_.lock();
  if (view != nullptr && view->read_point() == volume_->vdl()) return view;
  view = volume_->PinReadPoint();
  last_view_ = view;
  return view;
}

// Both commits are checked against one history: the volume may have gone back twice since the pin.
Snapshot Database::BeginOnReplica() {
  const process::PatientLock lock(mutex_);
  auto view = PinDurable();
  const Lsn found = view->read_point();
  if (const Lsn before = std::exchange(newest_, found); before != found) {
    const VolumeStatus status = volume_->Status();
    if (found < before || !IsInHistory(status, before) || !IsInHistory(status, found)) ++lineage_;
  }
  return {found, lineage_, std::move(view)};
}

// SQLite answers from its own cache within a transaction, so Read would not notice a backtrack.
absl::Status Database::Admit(const std::optional<Snapshot>& snapshot) {
  if (!is_replica()) return absl::OkStatus();
  absl::Status admitted = hooks_.admit(*volume_);
  if (!admitted.ok() || !snapshot.has_value()) return admitted;
  const bool is_valid = is_past() ? IsInHistory(volume_->Status(), snapshot->read_point)
                                  : BeginOnReplica().lineage == snapshot->lineage;
  return is_valid ? admitted : HistoryLeft();
}

absl::StatusOr<Backtracked> Database::Backtrack(const backtrack::ForkTarget& target) const {
  if (is_replica()) return MakeUserError(UserError::kReadOnly, hooks_.refusal);
  if (is_past()) {
    return absl::FailedPreconditionError(
        "this database is a volume as of the past; connect to the volume itself to take it there");
  }
  auto done = volume_->Backtrack(target);
  // Also after an error, which may have been a timeout.
  const absl::Status announced =
      hooks_.announce_backtrack == nullptr ? absl::OkStatus() : hooks_.announce_backtrack();
  if (done.ok() && !announced.ok()) return announced;
  return done;
}

absl::StatusOr<Snapshot> Database::Begin(SnapshotAt kind) {
  if (fixed_ != nullptr) return Snapshot{fixed_->read_point(), 1, fixed_};
  if (is_replica()) return BeginOnReplica();
  for (;;) {
    {
      const process::PatientLock lock(mutex_);  // a snapshot may ask the segments
      auto view = IsAsLeft() ? PinDurable() : nullptr;
      // To pin is to look where a volume that only reads has come to.
      if (view != nullptr && IsAsLeft()) {
        if (view->read_point() > newest_) {
          // The commit under way is durable before it is known here as the newest.
          auto before = volume_->PinReadPointAt(newest_);
          if (!before.ok()) return before.status();
          view = *std::move(before);
        }
        const Lsn durable = view->read_point();
        pending_.DurableUpTo(durable);
        const Lsn read_point = kind == SnapshotAt::kDurable ? durable : newest_;
        return Snapshot{read_point, lineage_, std::move(view)};
      }
    }
    if (const absl::Status followed = FollowVolume(); !followed.ok()) return followed;
  }
}

absl::StatusOr<std::string> Database::Read(PageNo page, const Snapshot& snapshot) {
  {
    const process::PatientLock lock(mutex_);
    if (snapshot.lineage != lineage_) return LineageEnded();
    if (const std::string* pending = pending_.Find(page, snapshot.read_point)) return *pending;
  }
  // A transaction may write further than the volume reaches: that grows when it is committed.
  if (page.value() >= volume_->pages_with_pg()) return std::string(page_size_, '\0');
  // Not among the pending ones: then no commit above the VDL, read after that, changed it. What was
  // durable when the snapshot was taken is read as it was, or not at all: a VDL below it is that of
  // another history.
  const Lsn vdl = volume_->vdl();
  if (vdl < snapshot.view->read_point()) return HistoryLeft();
  auto read = volume_->ReadPage(page, std::min(snapshot.read_point, vdl));
  if (absl::IsOutOfRange(read.status())) return HistoryLeft();
  if (!read.ok()) return read.status();
  return std::move(read->page);
}

absl::Status Database::CheckLineage(uint64_t lineage) const {
  const process::PatientLock lock(mutex_);
  return lineage == lineage_ && IsAsLeft() ? absl::OkStatus() : LineageEnded();
}

// Whoever reads the past will not find it by trying again.
absl::Status Database::HistoryLeft() const {
  if (fixed_ == nullptr) return LineageEnded();
  return absl::OutOfRangeError(
      absl::StrCat("LSN ", fixed_->read_point().value(),
                   " is not in the volume's history any more: it went back"));
}

Database::WriterPlace Database::TakeWriterPlace(const void* who, const Snapshot& snapshot) {
  const absl::MutexLock lock(&mutex_);
  if (writer_ != who && (writer_ != nullptr || !waiters_.empty())) return WriterPlace::kTaken;
  const bool newest = snapshot.lineage == lineage_ && snapshot.read_point == newest_;
  if (!newest || !IsAsLeft()) return WriterPlace::kStale;
  writer_ = who;
  return WriterPlace::kGiven;
}

bool Database::AwaitWriterPlace(const void* who, std::function<void()> granted) {
  const absl::MutexLock lock(&mutex_);
  if (writer_ == nullptr) writer_ = who;
  if (writer_ == who) return true;
  const bool waits =
      std::ranges::any_of(waiters_, [&](const Waiter& waiter) { return waiter.who == who; });
  if (!waits) waiters_.push_back({who, std::move(granted)});
  return false;
}

void Database::LeaveWriterPlace(const void* who) {
  std::function<void()> granted;
  {
    const absl::MutexLock lock(&mutex_);
    std::erase_if(waiters_, [&](const Waiter& waiter) { return waiter.who == who; });
    if (writer_ != who) return;
    writer_ = nullptr;
    if (waiters_.empty()) return;
    writer_ = waiters_.front().who;
    granted = std::move(waiters_.front().granted);
    waiters_.pop_front();
  }
  granted();
}

bool Database::WriterPlaceTaken() const {
  const absl::MutexLock lock(&mutex_);
  return writer_ != nullptr;
}

bool Database::HasWriterPlace(const void* who) const {
  const absl::MutexLock lock(&mutex_);
  return writer_ == who;
}

bool Database::HoldsOthersUp(const void* who) const {
  const absl::MutexLock lock(&mutex_);
  return writer_ == who && !waiters_.empty();
}

absl::Status Database::Commit(const void* who, WriteWindow& window, Mtr mtr, Snapshot& snapshot) {
  {
    const absl::MutexLock lock(&mutex_);
    INVARIANT(writer_ == who && !committing_);
    if (snapshot.lineage != lineage_) return LineageEnded();
    if (mtr.empty()) return absl::OkStatus();
    committing_ = true;
    mtr.set_behind(expected_->Behind(waiters_.size()));
  }
  const absl::StatusOr<Lsn> commit = volume_->CommitAfter(snapshot.read_point, std::move(mtr));
  const absl::MutexLock lock(&mutex_);
  committing_ = false;
  if (!commit.ok()) return commit.status();
  INVARIANT(*commit > newest_);
  pending_.Add(*commit, window);
  newest_ = *commit;
  snapshot.read_point = *commit;
  return absl::OkStatus();
}

}  // namespace hexad::compute
