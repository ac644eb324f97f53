// Opening and writing. Reading is in rocksdb_segment_reads.cc.
#include "storage-node/store/rocksdb_segment_store.h"

#include <algorithm>
#include <limits>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "rocksdb/convenience.h"
#include "rocksdb/file_system.h"
#include "storage-node/store/rocksdb_files.h"
#include "storage-node/store/store_directory.h"
#include "storage-node/store/store_format.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kRecoveryBytes = 4 << 20;  // a new log, MANIFEST and OPTIONS beside the tables

// A look at the free space costs a write two system calls. Far from the reserve an older one will do,
// the further the older: no disk takes so much in so short a time.
constexpr std::chrono::milliseconds kLookEvery{20};  // for each kPlenty
constexpr uint64_t kMostPlenties = 10;
constexpr uint64_t kPlenty = 4;  // times the reserve

template <class Op>
bool Holds(const std::vector<const StoreBatch*>& batches) {
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) {
      if (std::holds_alternative<Op>(op)) return true;
    }
  }
  return false;
}

// How much space must be free for this write to be taken: see StoreOptions::reserve_bytes.
uint64_t ReserveFor(const std::vector<const StoreBatch*>& batches,
                    const RocksDbSegmentStore& store) {
  if (batches.empty()) return store.ReservedBytes();
  const bool has_log = Holds<PutBoxcar>(batches);
  if (has_log && !std::ranges::all_of(batches, &StoreBatch::urgent)) return store.ReservedBytes();
  return has_log || Holds<PutVersion>(batches) ? store.VersionReserve() : 0;
}

bool Grows(const std::vector<const StoreBatch*>& batches) {
  return batches.empty() || Holds<PutBoxcar>(batches) || Holds<PutVersion>(batches);
}

// Not less than the batches take up as one write batch.
size_t EncodedBytes(const std::vector<const StoreBatch*>& batches) {
  constexpr size_t kAroundEach = 64;  // key, lengths, checksum
  size_t bytes = kAroundEach;
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) {
      bytes += kAroundEach;
      if (const auto* put = std::get_if<PutBoxcar>(&op)) bytes += put->bytes.size();
      if (const auto* put = std::get_if<PutVersion>(&op)) bytes += put->bytes.size();
    }
  }
  return bytes;
}

// After a failed write the database is opened again, and would tell again.
StoreOptions TellingOnce(StoreOptions options) {
  if (options.tell_slow_log == nullptr) return options;
  options.tell_slow_log = [tell = options.tell_slow_log, told = std::make_shared<std::once_flag>()](
                              const std::string& what) { std::call_once(*told, tell, what); };
  return options;
}

// An opening that failed, as an error of the write that wanted it: see IsPassing.
absl::Status Refusal(const absl::Status& opened) {
  return IsPassing(opened) ? opened : absl::UnavailableError(opened.message());
}

}  // namespace

absl::StatusOr<std::unique_ptr<RocksDbSegmentStore>> RocksDbSegmentStore::Open(
    const std::string& name, const StoreOptions& options) {
  auto directory = StoreDirectory::Open(name);
  if (!directory.ok()) return directory.status();
  const std::string path = (*directory)->path();
  std::unique_ptr<RocksDbSegmentStore> store(
      new RocksDbSegmentStore(*std::move(directory), TellingOnce(options)));
  const auto state = InspectDirectory(path);
  if (!state.ok()) return store->directory_->Named(state.status());
  auto witness = StoreWitness::Open(path, *state == DirectoryState::kFresh);
  if (!witness.ok()) return store->directory_->Named(witness.status());
  store->witness_ = *std::move(witness);
  absl::MutexLock lock(&store->write_mutex_);
  if (auto status = store->OpenDatabase(); !status.ok()) return status;
  return store;
}

// Closes the database, if it is open, and recovers it. Nothing that was written is lost by that.
absl::Status RocksDbSegmentStore::OpenDatabase() {
  absl::MutexLock lock(&database_mutex_);
  database_.reset();
  auto opened = RocksDbDatabase::Open(*directory_, options_, *witness_, postponed_);
  if (!opened.ok()) return opened.status();
  database_ = *std::move(opened);
  manifest_limit_.Opened(witness_->manifest().bytes);
  return absl::OkStatus();
}

// While the database cannot be opened to write. Without descriptors, say, it cannot be read either.
void RocksDbSegmentStore::OpenForReads() {
  absl::MutexLock lock(&database_mutex_);
  auto opened = RocksDbDatabase::OpenToRead(*directory_, options_, *witness_);
  if (opened.ok()) database_ = *std::move(opened);
}

absl::Status RocksDbSegmentStore::Write(const std::vector<const StoreBatch*>& batches,
                                        Durability durability) {
  absl::MutexLock lock(&write_mutex_);
  if (auto status = CheckServing(); !status.ok()) return status;
  ResumeCompactions();  // also for a write that is refused: they may make the space
  if (auto status = CheckSpace(batches); !status.ok()) return status;
  if (auto status = Recover(batches); !status.ok()) return status;
  if (batches.empty()) return absl::OkStatus();
  absl::ReaderMutexLock use(&database_mutex_);
  INVARIANT(database_ != nullptr);
  const std::vector<DropLog> reclaimed = TakeReclaimable(batches);
  RocksDbBatch translated(*database_, dropped_logs_, EncodedBytes(batches));
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) translated.Add(op);
  }
  // Where whole files are deleted, which no power cut takes back, the drop must be durable, and all
  // that was written before it.
  const bool sync = durability == Durability::kSynced || !translated.dropped_prefixes().empty() ||
                    !reclaimed.empty();
  if (auto status = WriteToDatabase(translated, sync); !status.ok()) return status;
  for (const std::string& prefix : translated.dropped_prefixes()) DeleteFilesOf(prefix);
  for (const DropLog& drop : reclaimed) {
    DeleteFiles(kLogFamily, LogKey(drop.pg, drop.timeline, Lsn::None()),
                LogKey(drop.pg, drop.timeline, drop.below));
  }
  if (health_ != Health::kWell) return absl::OkStatus();
  FlushLargeDrop(*database_, translated.dropped_prefixes(), options_.table_bytes);
  return absl::OkStatus();
}

void RocksDbSegmentStore::ResumeCompactions() {
  if (health_ != Health::kWell || postponed_->empty()) return;
  absl::ReaderMutexLock use(&database_mutex_);
  for (auto* family : database_->families()) postponed_->ResumeIfDue(database_->db(), family);
}

absl::Status RocksDbSegmentStore::Admit(const std::vector<const StoreBatch*>& batches) {
  absl::MutexLock lock(&write_mutex_);
  if (auto status = CheckServing(); !status.ok()) return status;
  ResumeCompactions();
  if (auto status = CheckSpace(batches); !status.ok()) return status;
  return Recover(batches);
}

absl::Status RocksDbSegmentStore::StopWrites(const absl::Status& reason) {
  absl::MutexLock lock(&write_mutex_);
  return stopped_.ok() ? Stop(reason) : stopped_;
}

// A range tombstone alone leaves what it hides in the lowest level until more log than that has
// come down on it. The drops for which files will be deleted instead: each starts at zero again,
// because the tombstones of earlier drops lie in those files, and a file that is only in part below
// the drop stays and must stay hidden.
std::vector<DropLog> RocksDbSegmentStore::TakeReclaimable(
    const std::vector<const StoreBatch*>& batches) {
  std::vector<DropLog> reclaimable;
  for (const StoreBatch* batch : batches) {
    for (const StoreOp& op : batch->ops) {
      const auto* drop = std::get_if<DropLog>(&op);
      if (drop == nullptr || drop->below.IsNone()) continue;
      const std::string begin = LogKey(drop->pg, drop->timeline, Lsn::None());
      const std::string end = LogKey(drop->pg, drop->timeline, drop->below);
      const rocksdb::Range range(begin, end);
      uint64_t bytes = 0;
      const rocksdb::Status known = database_->db().GetApproximateSizes(
          rocksdb::SizeApproximationOptions(), database_->family(kLogFamily), &range, 1, &bytes);
      if (!known.ok() || bytes < options_.reclaim_bytes) continue;
      dropped_logs_.erase({drop->pg, drop->timeline});
      reclaimable.push_back(*drop);
    }
  }
  return reclaimable;
}

absl::Status RocksDbSegmentStore::WriteToDatabase(RocksDbBatch& batch, bool sync) {
  rocksdb::WriteOptions options;
  options.sync = sync;
  options.no_slowdown = health_ != Health::kWell;  // it might wait for ever for a flush
  const rocksdb::Status written = database_->db().Write(options, &batch.batch());
  if (!written.ok()) return WriteFailed(written);
  database_->wal().Accept();
  batch.TakeOver(dropped_logs_);
  if (!sync) return absl::OkStatus();
  const absl::Status noted = witness_->Advance(database_->db().GetLatestSequenceNumber());
  // Without space for the witness (a copy-on-write file system) it stays behind: weaker, not wrong.
  if (noted.ok() || absl::IsResourceExhausted(noted)) return absl::OkStatus();
  // A disk that fails here may have lied at the fsync: ext4 does when its device goes. Nobody is told
  // that this write is stored, nor that it is not; the next opening sees what there is.
  return stopped_ = absl::InternalError(directory_->Named(std::string(noted.message())));
}

absl::Status RocksDbSegmentStore::CheckServing() {
  if (!stopped_.ok()) {
    return absl::InternalError(absl::StrCat(
        "the store in ", directory_->name(),
        " takes no writes since an earlier one failed: ", std::string(stopped_.message())));
  }
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return absl::OkStatus();  // Recover opens it
  const absl::Status error = database_->background_errors().error();
  if (error.ok()) return absl::OkStatus();
  if (!IsPassing(error)) return Stop(error);
  if (health_ == Health::kWell) health_ = Health::kRests;
  return absl::OkStatus();
}

uint64_t RocksDbSegmentStore::FreeBytes() const {
  uint64_t bytes = std::numeric_limits<uint64_t>::max();
  MachineOf(options_)
      ->GetFreeSpace(directory_->path(), rocksdb::IOOptions(), &bytes, nullptr)
      .PermitUncheckedError();
  return bytes;
}

bool RocksDbSegmentStore::SawPlentyLately() const {
  const uint64_t plenties = std::min(
      free_bytes_ / kPlenty / std::max<uint64_t>(options_.reserve_bytes, 1), kMostPlenties);
  return health_ == Health::kWell &&
         std::chrono::steady_clock::now() < looked_at_ + kLookEvery * static_cast<int>(plenties);
}

absl::Status RocksDbSegmentStore::CheckSpace(const std::vector<const StoreBatch*>& batches) {
  if (SawPlentyLately()) return absl::OkStatus();
  free_bytes_ = FreeBytes();
  looked_at_ = std::chrono::steady_clock::now();
  const uint64_t reserve = ReserveFor(batches, *this);
  if (free_bytes_ >= reserve) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(directory_->name(), " has ", free_bytes_,
                                                   " bytes free, the reserve is ", reserve));
}

// Can the database be opened afresh? It must not be closed before that, or reads end as well.
absl::Status RocksDbSegmentStore::CheckRecoverable(uint64_t spare_bytes) {
  const auto logs = LogBytes(directory_->path());
  if (!logs.ok()) return directory_->Named(logs.status());
  // Recovery writes what the logs hold into tables.
  const uint64_t needed = logs->bytes + kRecoveryBytes;
  if (free_bytes_ < needed + spare_bytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the disk is full: ", directory_->name(), " has ", free_bytes_,
                     " bytes free, and needs ", needed, " to recover from a failed write"));
  }
  return directory_->Named(TryToWrite(*MachineOf(options_), directory_->path(), needed));
}

// Ordered writes may be in memory alone, and what was refused may be in the log. Nobody knows what
// the disk holds if the fsync after that fails.
absl::Status RocksDbSegmentStore::KeepAccepted() {
  const rocksdb::IOStatus kept = database_->wal().KeepAccepted();
  if (kept.ok()) return absl::OkStatus();
  const absl::Status judged = directory_->Named(
      WriteError(kept, database_->files(), absl::StrCat("write to ", directory_->name())));
  return IsPassing(judged) ? judged : Stop(judged);
}

// Shuts the database down, so that Recover reopens it with a new MANIFEST.
absl::Status RocksDbSegmentStore::BeginRolloverIfDue() {
  const uint64_t bytes = witness_->manifest().bytes;
  if (health_ != Health::kWell || !manifest_limit_.IsExceeded(bytes)) return absl::OkStatus();
  manifest_limit_.Postpone(bytes);
  // A reopening that fails would refuse even the writes that the reserve is kept for.
  if (!CheckRecoverable(/*spare_bytes=*/options_.reserve_bytes).ok()) return absl::OkStatus();
  {
    absl::ReaderMutexLock use(&database_mutex_);
    if (database_->HasCompactionBacklog()) return absl::OkStatus();
    // So that the witness covers the ordered writes.
    RocksDbBatch empty(*database_, dropped_logs_, 0);
    if (auto status = WriteToDatabase(empty, /*sync=*/true); !status.ok()) return status;
    rocksdb::CancelAllBackgroundWork(&database_->db(), /*wait=*/true);
  }
  health_ = Health::kFailed;
  return CheckServing();  // an fsync of that work may have failed
}

absl::Status RocksDbSegmentStore::Recover(const std::vector<const StoreBatch*>& batches) {
  if (auto status = BeginRolloverIfDue(); !status.ok() || health_ == Health::kWell) return status;
  if (auto status = CheckRecoverable(); !status.ok()) {
    if (health_ == Health::kRests && !Grows(batches)) return absl::OkStatus();
    return Refusal(status);
  }
  {
    absl::ReaderMutexLock use(&database_mutex_);
    const absl::Status kept = database_ == nullptr ? absl::OkStatus() : KeepAccepted();
    if (!kept.ok()) {
      health_ = Health::kFailed;
      return kept;
    }
  }
  const absl::Status opened = OpenDatabase();
  if (absl::IsDataLoss(opened)) return stopped_ = opened;  // the next opening finds it again
  health_ = opened.ok() ? Health::kWell : Health::kFailed;
  if (opened.ok()) return absl::OkStatus();
  // Nothing was lost, and nothing of this write was stored. The next write tries again, and so does
  // the next start.
  OpenForReads();
  return Refusal(opened);
}

absl::Status RocksDbSegmentStore::WriteFailed(const rocksdb::Status& error) {
  if (error.IsIncomplete()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "memory is full, and cannot be written to tables since: ",
        std::string(directory_->Named(database_->background_errors().error()).message())));
  }
  absl::Status judged = directory_->Named(
      WriteError(error, database_->files(), absl::StrCat("write to ", directory_->name())));
  if (!IsPassing(judged)) return Stop(judged);
  health_ = Health::kFailed;
  // Before anybody hears that nothing was stored. If the disk refuses that as well, the next write
  // tries again.
  if (auto kept = KeepAccepted(); !kept.ok() && !IsPassing(kept)) return kept;
  return judged;
}

absl::Status RocksDbSegmentStore::Stop(const absl::Status& reason) {
  INVARIANT(stopped_.ok() && !reason.ok());
  stopped_ = directory_->Named(reason);
  witness_->MarkStopped(std::string(stopped_.message()));
  return stopped_;
}

absl::Status RocksDbSegmentStore::Closed() const {
  return absl::UnavailableError(
      absl::StrCat("the store in ", directory_->name(),
                   " could not open its database again, and will try with "
                   "the next write"));
}

void RocksDbSegmentStore::DeleteFilesOf(const std::string& begin) {
  for (const ColumnFamily family : {kLogFamily, kPagesFamily}) {
    DeleteFiles(family, begin, PrefixEnd(begin));
  }
}

// Gives space back at once: files that lie wholly in [begin, end), to the end of all keys if `end`
// is empty. The range tombstone of the drop hides what shares a file with others; it was written
// just now, so it is in none of these files. A failure only delays that until compaction, so it is
// not one.
void RocksDbSegmentStore::DeleteFiles(ColumnFamily family, const std::string& begin,
                                      const std::string& end) {
  const rocksdb::Slice first(begin);
  const rocksdb::Slice last(end);
  rocksdb::DeleteFilesInRange(&database_->db(), database_->family(family), &first,
                              end.empty() ? nullptr : &last,
                              /*include_end=*/false)
      .PermitUncheckedError();
}

absl::Status RocksDbSegmentStore::Flush() {
  absl::MutexLock lock(&write_mutex_);
  if (auto status = CheckServing(); !status.ok()) return status;
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  const rocksdb::Status status =
      database_->db().Flush(rocksdb::FlushOptions(), database_->families());
  return status.ok() ? absl::OkStatus() : WriteFailed(status);
}

absl::Status RocksDbSegmentStore::Compact() {
  if (auto status = Flush(); !status.ok()) return status;
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return Closed();
  for (rocksdb::ColumnFamilyHandle* family : database_->families()) {
    const rocksdb::Status compacted =
        database_->db().CompactRange(rocksdb::CompactRangeOptions(), family, nullptr, nullptr);
    if (!compacted.ok()) return absl::InternalError(compacted.ToString());
  }
  return absl::OkStatus();
}

uint64_t RocksDbSegmentStore::ApproximateBytes() const {
  return DirectoryBytes(directory_->path());
}

uint64_t RocksDbSegmentStore::ApproximateBytes(PgId pg, std::optional<TimelineId> timeline) const {
  absl::ReaderMutexLock use(&database_mutex_);
  if (database_ == nullptr) return 0;
  const std::string prefix = timeline.has_value() ? TimelinePrefix(pg, *timeline) : PgPrefix(pg);
  return StoredBytes(*database_, kLogFamily, prefix) +
         StoredBytes(*database_, kPagesFamily, prefix);
}

absl::StatusOr<StoreUsage> RocksDbSegmentStore::Reclaim(PgId pg, TimelineId timeline, bool urgent) {
  StoreUsage usage;
  LiveEntries live;
  absl::Status status = ScanLog(pg, timeline, Lsn::None(), [&](Lsn, const BytesRef& bytes) {
    usage.log_bytes += bytes.size();
    live.log_bytes += LiveEntries::kOverhead + bytes.size();
    return true;
  });
  status.Update(ScanKeys(pg, timeline, [&](PageNo, const VersionInfo& version) {
    live.version_bytes += LiveEntries::kOverhead + version.bytes;
    return true;
  }));
  if (status.ok()) status = CompactIfSparse(pg, timeline, live, urgent);
  if (!status.ok()) return status;
  return usage;
}

// CompactRange will not do. It may switch the WAL, which is safe only under write_mutex_
// (WalFileSystem::Accept), and commits cannot wait for a compaction.
absl::Status RocksDbSegmentStore::CompactIfSparse(PgId pg, TimelineId timeline,
                                                  const LiveEntries& live, bool urgent) {
  absl::MutexLock lock(&write_mutex_);
  if (auto status = CheckServing(); !status.ok() || health_ != Health::kWell) return status;
  const uint64_t free_bytes = FreeBytes();
  if (free_bytes < kRecoveryBytes) return absl::OkStatus();
  absl::ReaderMutexLock use(&database_mutex_);
  const std::string prefix = TimelinePrefix(pg, timeline);
  RocksDbBatch marks(*database_, dropped_logs_, 0);
  const std::vector<ColumnFamily> sparse =
      compactions_.Plan(*database_, {prefix, live, urgent, free_bytes - kRecoveryBytes}, marks);
  if (sparse.empty()) return absl::OkStatus();
  if (auto status = WriteToDatabase(marks, /*sync=*/true); !status.ok()) return status;
  StartCompaction(*database_, sparse, prefix);
  return absl::OkStatus();
}

}  // namespace hexad::storage_node
