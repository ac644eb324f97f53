// One connection's view of a database file: SQLite's locks as a snapshot, a writer's place and a
// window (docs/internals/transactions.md).
//
//          Lock(kShared)            Lock(kReserved)                  Commit
//   none  ---------------> shared ------------------> reserved .. exclusive ----> the same, clean
//     ^    takes a snapshot   ^    takes the writer's    | Unlock(kShared): what was not
//     +-----------------------+    place, or is busy     | committed is forgotten
//          Unlock(kNone)       <-------------------------+
//
// SQLite's other locks exclude readers while pages are overwritten; nothing is ever overwritten
// here, so pending and exclusive are given to whoever has the writer's place.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/pages/database.h"
#include "compute/pages/write_window.h"
#include "compute/sqlite/change_counter.h"

namespace hexad::compute {

// SQLite's numbers.
enum class FileLock : int { kNone = 0, kShared = 1, kReserved = 2, kPending = 3, kExclusive = 4 };

// Belongs to one connection. Not thread-safe.
class DatabaseFile {
 public:
  enum class LockOutcome : uint8_t { kGranted, kBusy, kStale, kReadOnly, kOldSchema };

  explicit DatabaseFile(std::shared_ptr<Database> database);
  ~DatabaseFile() {
    Unlock(FileLock::kNone);
    LeaveWriterPlace();
  }
  DatabaseFile(const DatabaseFile&) = delete;
  DatabaseFile& operator=(const DatabaseFile&) = delete;

  const Database& database() const { return *database_; }
  // What the next transaction reads.
  void set_snapshot_kind(SnapshotAt kind) { kind_ = kind; }
  // SQLite keeps the schema from one transaction to the next while a number in the header is the
  // same. After a backtrack that number counts again, over other tables. Who has asked for it is
  // told so instead of being given the first lock (kOldSchema), until it has made SQLite forget.
  void GuardSchema() { guards_schema_ = true; }
  void SchemaForgotten() { schema_lineage_.reset(); }
  // Stores pages as WithoutUnusedBytes returns them. Only for a connection that runs no VACUUM and has
  // no extension that encodes pages. Others store exactly what SQLite writes.
  void ZeroUnusedBytes() { zeroes_unused_bytes_ = true; }

  // Database's, for this connection: before a transaction that will write, and after it. SQLite may
  // lock and unlock several times in between (where the schema has changed, it begins anew). Who
  // has not asked for the place has it as long as the lock.
  bool AwaitWriterPlace(std::function<void()> granted) {
    return database_->AwaitWriterPlace(this, std::move(granted));
  }
  void LeaveWriterPlace() { database_->LeaveWriterPlace(this); }
  bool HasWriterPlace() const { return database_->HasWriterPlace(this); }
  bool HoldsOthersUp() const { return database_->HoldsOthersUp(this); }

  absl::Status AdmitStatement() { return database_->Admit(snapshot_); }
  absl::StatusOr<LockOutcome> Lock(FileLock lock);
  void Unlock(FileLock lock);
  FileLock lock() const { return lock_; }

  // In bytes: what the database's header says, or further if the transaction has written beyond.
  absl::StatusOr<uint64_t> Size();
  // Bytes beyond the end read as zeros; returns how many lie before it.
  absl::StatusOr<size_t> Read(uint64_t offset, std::span<char> out);
  // REQUIRES: reserved or more.
  absl::Status Write(uint64_t offset, std::string_view bytes);
  absl::Status Truncate(uint64_t size);
  // The window becomes one MTR. What it was is known to the volume when this returns, not durable.
  absl::Status Commit();

  // The highest commit, perhaps not durable yet, that the transactions since this was asked last
  // have made or could see: whoever hands on what they gave waits until it is. None() if there was
  // none: a durable snapshot stays one, whatever happens to the volume later.
  Lsn TakeSeen() {
    return std::exchange(seen_, snapshot_.has_value() ? of_snapshot_ : Lsn::None());
  }
  // What has happened since the last call. A snapshot may be stale unless the writer's lease
  // confirms it. A commit does that too, because a replaced writer's commit fails.
  struct Unconfirmed {
    bool snapshot = false;  // was taken, and no commit followed
    bool commit = false;
    // Of the first such snapshot. The lease does not cover a lineage that has ended: this writer may
    // have been replaced, and have taken the volume back since.
    std::optional<uint64_t> lineage;
  };
  Unconfirmed TakeUnconfirmed() { return std::exchange(unconfirmed_, Unconfirmed()); }
  // A snapshot that outlives the error, through a savepoint, needs the lease again.
  void ConfirmationFailed() {
    if (snapshot_.has_value()) unconfirmed_ = {true, false, snapshot_->lineage};
  }
  // A response without data was sent, so no rows of a finished snapshot are pending.
  void NothingShown() {
    if (!snapshot_.has_value()) unconfirmed_.lineage.reset();
  }
  // For a commit or a backtrack by this connection.
  void VolumeChanged() { unconfirmed_ = {false, true, std::nullopt}; }
  // Of the last Commit that changed something; None() if none did.
  Lsn committed() const { return committed_; }
  // Why the last call failed, in full: SQLite's result codes have no room for it.
  const absl::Status& trouble() const { return trouble_; }
  void set_trouble(absl::Status trouble) { trouble_ = std::move(trouble); }

 private:
  class Borrowed;
  struct FoundPage {
    PageNo page;
    std::string bytes;
  };
  void ForgetSnapshot();
  void ForgetFoundPages();
  // Both are valid until the next call. The first is the page without what the window has written to it.
  absl::StatusOr<std::optional<FoundPage>*> Find(PageNo page);
  absl::StatusOr<std::string_view> PageNow(PageNo page);
  absl::Status Overlay(uint64_t offset, std::string_view bytes);
  absl::Status OverlayStart(std::string_view bytes);

  const std::shared_ptr<Database> database_;
  const uint32_t page_size_;
  SnapshotAt kind_ = SnapshotAt::kNewest;
  FileLock lock_ = FileLock::kNone;
  bool keeps_place_ = false;          // the writer's, from before it was locked
  std::optional<Snapshot> snapshot_;  // while there is a lock
  WriteWindow window_;
  // The first page and the last other one, which is often written next. Each transaction reads the
  // first from the volume: so who may not read it any more is told, though SQLite has all pages.
  std::optional<FoundPage> first_;
  std::optional<FoundPage> last_;
  std::optional<uint64_t> size_;  // as far as the transaction knows
  ChangeCounter counter_;
  std::optional<std::array<char, ChangeCounter::kHeaderBytes>> count_;  // not in the window
  bool guards_schema_ = false;
  bool zeroes_unused_bytes_ = false;
  std::optional<uint64_t> schema_lineage_;  // of the schema that SQLite may hold
  Lsn of_snapshot_;                         // what of it may not be durable yet
  Lsn seen_;
  Lsn committed_;
  Unconfirmed unconfirmed_;
  absl::Status trouble_;
};

}  // namespace hexad::compute
