// The storage node's disk on RocksDB (7.8 or 9.10). store_format.h gives the layout,
// rocksdb_tuning.h the set-up and its memory, wal_order.h and store_witness.h what makes
// recovery honest.
//
// What survives a crash of the process, or a power cut: every synced Write that returned OK, and a
// prefix of the ordered ones after it, which may be in memory alone until the next synced one. An
// orderly stop keeps them all. A Write that was under way may be there or not, always whole. One that
// was refused is not there: what its log has of it is cut off before the answer. If the disk refuses
// even that, it is cut off before the next Write, and until then a crash can bring it back.
//
// The logs have RocksDB's own format, whichever way they are written (StoreOptions::direct_log). While
// one is open, or after a crash, zeros may follow its last record; every RocksDB and every release of
// Hexad reads them as its end. So one opening may write them directly and the next one not.
//
// What becomes of damage:
// - A value (pages, meta) whose own checksum over key and bytes fails: DATA_LOSS for that read.
// - A block of a table that fails RocksDB's checksum: DATA_LOSS for the reads that need it, also
//   where RocksDB's own iterator says OK (rocksdb_iterator.h). ScanLog goes on behind the damage and
//   says DATA_LOSS at its end, so that all but the lost boxcars are seen. When a compaction meets the
//   damage, the store stops (below).
// - A table, MANIFEST or CURRENT that is missing or cut short, and a log (WAL) that is missing, cut
//   short or damaged so that synced data is gone: DATA_LOSS from Open. For log and MANIFEST that is
//   the witness's doing, so it holds exactly after a crash or an orderly stop, and after a power
//   cut for all but the last seconds before it. RocksDB alone opens such a database as if nothing
//   were missing: of logs it knows only presence and size of the older ones.
// - The unsynced tail of a log or MANIFEST, torn by a crash: cut off there, silently, as it must be.
// A directory that answered DATA_LOSS to Open answers it again: only an empty one starts afresh.
//
// Failed writes are judged by the errno of the system call (rocksdb_files.h):
// - A failed fsync: nobody knows what of the last writes the disk holds. This Write and all later
//   ones fail, and the witness keeps the directory from being opened again. Reads go on. The same
//   holds for damage that a compaction meets. rocksdb_verification.h reads such a directory to its end
//   and gives it back if nothing is missing.
// - Anything else: no space, a used-up quota, a read-only mount, no descriptors, a disk that answers
//   with an error. RESOURCE_EXHAUSTED or UNAVAILABLE with the cause, nothing stored. It works again
//   when the cause is gone: the Write that finds it gone closes the database and recovers it first,
//   while reads wait. (DB::Resume() of 7.8 can abort the process then.) If that recovery fails, the
//   database is read as it is until a Write succeeds with it.
//
// A Write also reopens the database when the MANIFEST has outgrown its limit (rocksdb_manifest.h).
// Damage that would fail the next Open then stops the store. Because Write and Admit may reopen it,
// only the visitors of ScanKeys and ScanEntries may call them.
//
// Below StoreOptions::reserve_bytes of free space boxcars are refused, below a quarter of it urgent ones and page
// versions too, so that promises (meta) and drops still find room: a full node can be fenced, and
// can coalesce itself free. While there is much more than the reserve, the look at it may be 200 ms
// old.
//
// The directory is held open, and its files are reached through it: a folder above it may be renamed
// meanwhile.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/store/rocksdb_batch.h"
#include "storage-node/store/rocksdb_compaction_policy.h"
#include "storage-node/store/rocksdb_database.h"
#include "storage-node/store/segment_store.h"
#include "storage-node/store/store_directory.h"
#include "storage-node/store/store_format.h"
#include "storage-node/store/store_witness.h"

namespace hexad::storage_node {

class RocksDbSegmentStore : public SegmentStore {
 public:
  // Makes `directory` (and its parents) if it does not exist.
  // FAILED_PRECONDITION: in use, not a directory, not readable or writable, or it holds something
  // else; nothing was touched. DATA_LOSS: see above. RESOURCE_EXHAUSTED: the disk is full.
  // UNAVAILABLE: descriptors, memory, a disk that does not answer; try again.
  static absl::StatusOr<std::unique_ptr<RocksDbSegmentStore>> Open(const std::string& directory,
                                                                   const StoreOptions& options);

  absl::Status Write(const std::vector<const StoreBatch*>& batches, Durability durability) override;
  absl::Status ScanLog(PgId pg, TimelineId timeline, Lsn from,
                       const BoxcarVisitor& visit) const override;
  absl::StatusOr<Lsn> FloorBoxcar(PgId pg, TimelineId timeline, Lsn lsn) const override;
  using SegmentStore::ReadVersions;
  std::vector<Versions> ReadVersions(PgId pg, std::span<const PageNo> pages,
                                     const std::vector<LsnRange>& visible) const override;
  absl::Status ScanVersions(const PageSpan& span, const VersionVisitor& visit) const override;
  absl::Status ScanKeys(PgId pg, TimelineId timeline, const KeyVisitor& visit) const override;
  absl::StatusOr<StoreUsage> Reclaim(PgId pg, TimelineId timeline, bool urgent) override;
  absl::Status ScanMeta(std::string_view prefix, const MetaVisitor& visit) const override;
  uint64_t ApproximateBytes() const override;
  uint64_t ApproximateBytes(PgId pg, std::optional<TimelineId> timeline) const override;
  uint64_t ReservedBytes() const override { return options_.reserve_bytes; }

  // ScanKeys, with each version as it is stored.
  using EntryVisitor = std::function<bool(PageNo page, Lsn lsn, const OpenedVersion& stored)>;
  absl::Status ScanEntries(PgId pg, TimelineId timeline, const EntryVisitor& visit) const;
  // Starts to compact the timeline's keys if they take much more than `live`, and there is room.
  absl::Status CompactIfSparse(PgId pg, TimelineId timeline, const LiveEntries& live, bool urgent);
  // The error with which Write would refuse these batches now.
  absl::Status Admit(const std::vector<const StoreBatch*>& batches);
  // An fsync of another file in the directory failed. Has the same effect as one of RocksDB's.
  absl::Status StopWrites(const absl::Status& reason);
  const StoreDirectory& directory() const { return *directory_; }
  // On the file system; the largest number if that is unknown.
  uint64_t FreeBytes() const;
  // Page versions and urgent log are refused below this much free space.
  uint64_t VersionReserve() const { return options_.reserve_bytes / 4; }

  // Moves everything into tables, as happens by itself when memory fills. For tests and benches.
  absl::Status Flush();
  // And everything down to the lowest level, without what was dropped.
  absl::Status Compact();

 private:
  enum class Health : uint8_t {
    kWell,
    // Flush or compaction failed, and rests until the database is opened afresh. Small writes go on
    // as long as memtables have room.
    kRests,
    // A write failed, or a rollover began: RocksDB 7.8 must not be given another write before that.
    kFailed,
  };

  RocksDbSegmentStore(std::unique_ptr<StoreDirectory> directory, const StoreOptions& options)
      : directory_(std::move(directory)), options_(options) {}
  absl::Status OpenDatabase() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_)
      ABSL_LOCKS_EXCLUDED(database_mutex_);
  void OpenForReads() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_)
      ABSL_LOCKS_EXCLUDED(database_mutex_);
  absl::Status CheckServing() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status CheckSpace(const std::vector<const StoreBatch*>& batches)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status CheckRecoverable(uint64_t spare_bytes = 0)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status KeepAccepted() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_)
      ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  absl::Status BeginRolloverIfDue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status Recover(const std::vector<const StoreBatch*>& batches)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  bool SawPlentyLately() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  absl::Status WriteToDatabase(RocksDbBatch& batch, bool sync)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_) ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  absl::Status WriteFailed(const rocksdb::Status& error) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_)
      ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  absl::Status Stop(const absl::Status& reason) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  std::vector<DropLog> TakeReclaimable(const std::vector<const StoreBatch*>& batches)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_) ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  void ResumeCompactions() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mutex_);
  void DeleteFilesOf(const std::string& begin) ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  void DeleteFiles(ColumnFamily family, const std::string& begin, const std::string& end)
      ABSL_SHARED_LOCKS_REQUIRED(database_mutex_);
  absl::Status Closed() const;

  const std::unique_ptr<StoreDirectory> directory_;
  const StoreOptions options_;
  std::unique_ptr<StoreWitness> witness_;
  const std::shared_ptr<PostponedCompactions> postponed_ =
      std::make_shared<PostponedCompactions>(options_.now);

  absl::Mutex write_mutex_;  // one Write at a time
  absl::Status stopped_ ABSL_GUARDED_BY(write_mutex_);
  Health health_ ABSL_GUARDED_BY(write_mutex_) = Health::kWell;
  ManifestLimit manifest_limit_ ABSL_GUARDED_BY(write_mutex_){options_.manifest_growth_bytes};
  DroppedLogs dropped_logs_ ABSL_GUARDED_BY(write_mutex_);
  CompactionPolicy compactions_ ABSL_GUARDED_BY(write_mutex_);
  uint64_t free_bytes_ ABSL_GUARDED_BY(write_mutex_) = 0;  // when it was last looked at
  std::chrono::steady_clock::time_point looked_at_ ABSL_GUARDED_BY(write_mutex_);

  // Held shared by everything that uses the database, exclusively by a Write that opens it afresh.
  // Nothing only between a failed and the next such opening.
  mutable absl::Mutex database_mutex_ ABSL_ACQUIRED_AFTER(write_mutex_);
  std::unique_ptr<RocksDbDatabase> database_ ABSL_GUARDED_BY(database_mutex_);
};

}  // namespace hexad::storage_node
