#include "storage-node/store/rocksdb_database.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/log_codes.h"
#include "rocksdb/metadata.h"
#include "storage-node/store/rocksdb_manifest.h"
#include "storage-node/store/store_directory.h"

namespace hexad::storage_node {
namespace {

absl::Status LostSyncedWrites(const std::string& directory, const std::string& why) {
  return absl::DataLossError(absl::StrCat(
      "the store in ", directory, " lost synced writes: ", why,
      "; move the directory away and start with an empty one, which counts for no quorum ",
      kLostSyncedWritesCode));
}

// Is everything there that RocksDB would not miss?
absl::Status CheckFiles(const std::string& directory, const StoreWitness& witness) {
  const ManifestSize expected = witness.manifest();
  if (expected.number == 0) return absl::OkStatus();  // never opened to the end
  const auto found = CurrentManifest(directory);
  if (absl::IsDataLoss(found.status())) {
    return LostSyncedWrites(directory, std::string(found.status().message()));
  }
  if (!found.ok()) return found.status();
  if (found->number < expected.number) {
    return LostSyncedWrites(directory, "CURRENT names an old MANIFEST");
  }
  if (found->number == expected.number && found->bytes < expected.bytes) {
    return LostSyncedWrites(directory, absl::StrCat("its MANIFEST has ", found->bytes,
                                                    " bytes, and had ", expected.bytes));
  }
  const auto logs = LogBytes(directory);
  if (!logs.ok()) return logs.status();
  if (logs->files == 0) return LostSyncedWrites(directory, "it has no log");
  return absl::OkStatus();
}

// Does the database reach as far as the witness says? Its own sequence number does not prove that:
// the flush of one column family advances it past the writes that others have only in the log.
absl::Status CheckReached(const std::string& directory, const rocksdb::DB& db,
                          const WalOrder& replay, StoreWitness& witness) {
  const uint64_t latest = db.GetLatestSequenceNumber();
  const uint64_t reached = std::min(latest, replay.reached().value_or(latest));
  const uint64_t expected = witness.sequence();
  if (reached >= expected) return absl::OkStatus();
  if (latest >= expected) {
    // Recovery deletes the damaged log, so only the witness can make the next start fail too.
    if (auto noted = witness.Opened(latest + 1, witness.manifest().number); !noted.ok())
      return noted;
  }
  return LostSyncedWrites(directory,
                          absl::StrCat("it reaches sequence number ", reached, ", and had reached ",
                                       expected, " (its log is cut short, damaged or missing)"));
}

// What the database holds is on the disk by now.
absl::Status NoteOpened(const std::string& directory, const rocksdb::DB& db,
                        StoreWitness& witness) {
  const auto manifest = CurrentManifest(directory);
  if (!manifest.ok()) return manifest.status();
  return witness.Opened(db.GetLatestSequenceNumber(), manifest->number);
}

std::shared_ptr<const TableStarts> ReadTableStarts(const RocksDbDatabase& database,
                                                   ColumnFamily which, uint64_t version) {
  auto starts = std::make_shared<TableStarts>();
  starts->version = version;
  rocksdb::ColumnFamilyMetaData family;
  database.db().GetColumnFamilyMetaData(database.family(which), &family);
  for (const rocksdb::LevelMetaData& level : family.levels) {
    if (level.level == 0) continue;
    for (const rocksdb::SstFileMetaData& table : level.files) {
      starts->first_keys.push_back(table.smallestkey);
    }
  }
  std::ranges::sort(starts->first_keys);
  const auto twice = std::unique(starts->first_keys.begin(), starts->first_keys.end());
  starts->first_keys.erase(twice, starts->first_keys.end());
  return starts;
}

}  // namespace

std::shared_ptr<rocksdb::FileSystem> MachineOf(const StoreOptions& options) {
  return options.file_system != nullptr ? options.file_system : rocksdb::FileSystem::Default();
}

RocksDbDatabase::RocksDbDatabase(const StoreDirectory& directory, const StoreOptions& options,
                                 ManifestSize synced)
    : directory_(directory),
      files_(std::make_shared<StoreFiles>(MachineOf(options))),
      wal_(std::make_shared<WalFileSystem>(WithCheckedManifest(files_, synced))),
      env_(rocksdb::NewCompositeEnv(wal_)),
      background_errors_(std::make_shared<BackgroundErrors>(*files_)) {}

void RocksDbDatabase::PrepareWal(const StoreOptions& options) {
  if (!options.direct_log) {  // a crash may have left a file that was made ahead
    MachineOf(options)
        ->DeleteFile(WalPreparer::PathIn(directory_.path()), rocksdb::IOOptions(), nullptr)
        .PermitUncheckedError();
    return;
  }
  WalPreparation preparation;
  preparation.directory = directory_.path();
  preparation.file_bytes = WalBytes(options.memory_bytes);
  preparation.keep_free = 4 * (options.reserve_bytes + preparation.file_bytes);
  preparation.tell = [name = directory_.name(),
                      tell = options.tell_slow_log](const std::string& why) {
    if (tell == nullptr) return;
    tell(absl::StrCat("synced writes to ", name, "/ cost two disk flushes instead of one: ", why));
  };
  wal_->Prepare(MachineOf(options), std::move(preparation));
}

absl::Status RocksDbDatabase::Recover(const StoreOptions& options, StoreWitness& witness,
                                      Access access) {
  absl::Status status = CheckFiles(directory_.path(), witness);
  if (status.ok()) status = OpenRocksDb(options, witness, access);
  return status.ok() ? CheckReached(directory_.path(), *db_, wal_->order(), witness) : status;
}

absl::StatusOr<std::unique_ptr<RocksDbDatabase>> RocksDbDatabase::Open(
    const StoreDirectory& directory, const StoreOptions& options, StoreWitness& witness,
    std::shared_ptr<PostponedCompactions> postponed) {
  std::unique_ptr<RocksDbDatabase> database(
      new RocksDbDatabase(directory, options, witness.manifest()));
  database->postponed_ = std::move(postponed);
  absl::Status status = database->Recover(options, witness, Access::kReadWrite);
  if (status.ok()) status = NoteOpened(directory.path(), database->db(), witness);
  if (!status.ok()) return directory.Named(status);
  return database;
}

absl::StatusOr<std::unique_ptr<RocksDbDatabase>> RocksDbDatabase::OpenToRead(
    const StoreDirectory& directory, const StoreOptions& options, StoreWitness& witness) {
  std::unique_ptr<RocksDbDatabase> database(
      new RocksDbDatabase(directory, options, witness.manifest()));
  const absl::Status status = database->Recover(options, witness, Access::kRead);
  if (!status.ok()) return directory.Named(status);
  return database;
}

absl::Status RocksDbDatabase::OpenRocksDb(const StoreOptions& options, StoreWitness& witness,
                                          Access access) {
  StoreTuning tuning = MakeTuning(options.memory_bytes, options.table_bytes, options.cache_bytes);
  tuning.db.listeners.push_back(background_errors_);
  tuning.db.listeners.push_back(std::make_shared<ManifestListener>(
      [&witness](ManifestSize synced) { witness.ManifestSynced(synced); }));
  tuning.db.env = env_.get();

  // Debian's build (which has assertions) aborts when a reader leaves this work to another thread.
  if (access == Access::kRead) tuning.db.avoid_unnecessary_blocking_io = false;
  if (access == Access::kReadWrite) {
    PrepareWal(options);
    tuning.db.listeners.push_back(postponed_);
    for (auto& family : tuning.families) {
      family.options.disable_auto_compactions = postponed_->Holds(family.name);
    }
  }

  tuning.db.wal_filter = &wal_->order();
  rocksdb::DB* db = nullptr;
  const std::string& path = directory_.path();
  const rocksdb::DBOptions db_options(tuning.db);
  const rocksdb::Status status =
      access == Access::kReadWrite
          ? rocksdb::DB::Open(db_options, path, tuning.families, &families_, &db)
          : rocksdb::DB::OpenForReadOnly(db_options, path, tuning.families, &families_, &db);
  if (!status.ok()) return OpenError(status, *files_, directory_.path());
  db_.reset(db);
  wal_->Accept();  // it begins a log with a record of its own
  return absl::OkStatus();
}

uint64_t RocksDbDatabase::version(ColumnFamily which) const {
  uint64_t number = 0;
  INVARIANT(db_->GetIntProperty(family(which), rocksdb::DB::Properties::kCurrentSuperVersionNumber,
                                &number));
  return number;
}

std::shared_ptr<const TableStarts> RocksDbDatabase::table_starts(ColumnFamily which) const {
  for (;;) {
    const uint64_t now = version(which);
    {
      absl::MutexLock lock(&tables_mutex_);
      if (tables_[which] != nullptr && tables_[which]->version == now) return tables_[which];
    }
    auto starts = ReadTableStarts(*this, which, now);
    if (version(which) != now) continue;  // which of the two was read is not known
    absl::MutexLock lock(&tables_mutex_);
    tables_[which] = starts;
    return starts;
  }
}

bool RocksDbDatabase::HasCompactionBacklog() const {
  return std::ranges::any_of(families_, [this](rocksdb::ColumnFamilyHandle* family) {
    rocksdb::ColumnFamilyMetaData tables;
    db_->GetColumnFamilyMetaData(family, &tables);
    return std::ssize(tables.levels.front().files) >
           db_->GetOptions(family).level0_file_num_compaction_trigger;
  });
}

RocksDbDatabase::~RocksDbDatabase() {
  if (db_ == nullptr) return;
  for (rocksdb::ColumnFamilyHandle* family : families_) db_->DestroyColumnFamilyHandle(family);
}

}  // namespace hexad::storage_node
