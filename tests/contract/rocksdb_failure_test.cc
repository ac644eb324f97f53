// RocksDbSegmentStore on a disk that fails or is full.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <thread>

#include "absl/synchronization/notification.h"
#include "quorum/base/check.h"
#include "rocksdb/env.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/store_pattern.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

using testing::HasSubstr;

constexpr uint64_t kSeed = 9;
constexpr size_t kBytes = 1500;

class RocksDbFailure : public testing::Test {
 protected:
  RocksDbFailure() { Open(); }

  void Open() {
    StoreOptions options = SmallStore();
    options.file_system = faults_;
    auto opened = RocksDbSegmentStore::Open(directory_.path(), options);
    INVARIANT(opened.ok());
    store_ = *std::move(opened);
  }
  absl::Status TryReopen() {
    store_.reset();
    faults_->Disarm();
    return RocksDbSegmentStore::Open(directory_.path(), SmallStore()).status();
  }

  // The next write of the pattern. It counts as done only if it returned OK.
  absl::Status WriteNext(Durability durability = Durability::kSynced) {
    const StoreBatch batch = MakeWrite(kSeed, done_ + 1, kBytes).batch;
    const absl::Status status = store_->Write({&batch}, durability);
    if (status.ok()) ++done_;
    return status;
  }
  void WriteMany(int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(WriteNext(), absl::OkStatus());
  }
  // Writes until one fails, so that background work gets to meet the fault.
  absl::Status WriteUntilFailure() {
    for (int i = 0; i < 20'000; ++i) {
      if (auto status = WriteNext(Durability::kOrdered); !status.ok()) return status;
    }
    return absl::OkStatus();
  }
  void ExpectHoldsWhatWasDone() {
    const auto all = ReadAll(*store_, PatternUniverse());
    ASSERT_EQ(all.status(), absl::OkStatus());
    EXPECT_EQ(ProgressOf(*all), done_);
    EXPECT_TRUE(*all == ModelAfter(kSeed, done_, kBytes))
        << Difference(ModelAfter(kSeed, done_, kBytes), *all);
  }
  // What kill -9 leaves just now.
  void ExpectCrashLeavesWhatWasDone() {
    TemporaryDirectory copies;
    const std::string copy = copies.path() + "/store";
    CopyStore(directory_path(), copy);
    const auto store = RocksDbSegmentStore::Open(copy, SmallStore());
    ASSERT_EQ(store.status(), absl::OkStatus());
    const auto all = ReadAll(**store, PatternUniverse());
    ASSERT_EQ(all.status(), absl::OkStatus());
    EXPECT_EQ(ProgressOf(*all), done_);
    EXPECT_TRUE(*all == ModelAfter(kSeed, done_, kBytes));
  }
  // Later writes fail although the disk is well again, reads go on, and the directory is not
  // opened.
  void ExpectStoppedForGood() {
    faults_->Disarm();
    for (int i = 0; i < 3; ++i) {
      const absl::Status status = WriteNext();
      EXPECT_TRUE(absl::IsInternal(status)) << status;
      EXPECT_THAT(std::string(status.message()), HasSubstr("takes no writes"));
    }
    const StoreBatch meta{{PutMeta{"promise", "1"}}};
    EXPECT_TRUE(absl::IsInternal(store_->Write({&meta}, Durability::kSynced)));
    EXPECT_EQ(ReadAll(*store_, PatternUniverse()).status(), absl::OkStatus());
    for (int i = 0; i < 2; ++i) {
      const absl::Status reopened = TryReopen();
      EXPECT_TRUE(absl::IsDataLoss(reopened)) << reopened;
      EXPECT_THAT(std::string(reopened.message()), HasSubstr("stopped after a failed write"));
    }
  }

  const std::string& directory_path() const { return directory_.path(); }

  const std::shared_ptr<FaultFileSystem> faults_ = std::make_shared<FaultFileSystem>();
  TemporaryDirectory directory_;  // outlives the store, which writes until it is closed
  std::unique_ptr<RocksDbSegmentStore> store_;

 private:
  uint64_t done_ = 0;
};

// ---- durability unknown -------------------------------------------------------------------------

struct Failure {
  const char* name;
  Fault fault;
  const char* files;
};

class RocksDbStops : public RocksDbFailure, public testing::WithParamInterface<Failure> {};

TEST_P(RocksDbStops, OnAFailureAfterWhichDurabilityIsUnknown) {
  WriteMany(20);
  faults_->Arm(GetParam().fault, GetParam().files);
  absl::Status status = WriteNext();
  if (status.ok()) status = WriteUntilFailure();  // the fault is one of background work
  EXPECT_GT(faults_->strikes(), 0);
  EXPECT_TRUE(absl::IsInternal(status)) << status;
  ExpectStoppedForGood();
}

INSTANTIATE_TEST_SUITE_P(Disk, RocksDbStops,
                         testing::Values(Failure{"LogFsync", Fault::kSyncFails, ".log"},
                                         Failure{"LogFsyncWithoutSpace", Fault::kSyncNoSpace,
                                                 ".log"},
                                         Failure{"TableFsync", Fault::kSyncFails, ".sst"},
                                         Failure{"ManifestFsync", Fault::kSyncFails, "MANIFEST"}),
                         [](const auto& info) { return info.param.name; });

// ---- errors that pass ---------------------------------------------------------------------------

struct Passing {
  const char* name;
  int error;
  const char* files;
};

class RocksDbRefuses : public RocksDbFailure, public testing::WithParamInterface<Passing> {};

// Whatever the errno, an append that failed has lost nothing of what was stored before.
TEST_P(RocksDbRefuses, AnyFailedAppendNamesItsCauseAndGoesOnOnceThatIsGone) {
  WriteMany(20);
  for (int round = 0; round < 2; ++round) {
    faults_->SetError(GetParam().error);
    faults_->Arm(Fault::kAppendFails, GetParam().files);
    absl::Status status = WriteNext();
    if (status.ok()) status = WriteUntilFailure();  // the fault is one of background work
    EXPECT_GT(faults_->strikes(), 0);
    EXPECT_TRUE(IsPassing(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(std::strerror(GetParam().error)));
    EXPECT_THAT(std::string(status.message()), HasSubstr(directory_path()));
    EXPECT_TRUE(IsPassing(WriteNext()));
    ExpectHoldsWhatWasDone();  // reads go on
    faults_->Disarm();
    WriteMany(20);
    ExpectHoldsWhatWasDone();
  }
  EXPECT_EQ(TryReopen(), absl::OkStatus());
}

INSTANTIATE_TEST_SUITE_P(Disk, RocksDbRefuses,
                         testing::Values(Passing{"LogEio", EIO, ".log"},
                                         Passing{"LogQuota", EDQUOT, ".log"},
                                         Passing{"LogReadOnlyMount", EROFS, ".log"},
                                         Passing{"TableEio", EIO, ".sst"},
                                         Passing{"TableQuota", EDQUOT, ".sst"},
                                         Passing{"TablePermissions", EACCES, ".sst"},
                                         Passing{"ManifestEio", EIO, "MANIFEST"},
                                         Passing{"ManifestQuota", EDQUOT, "MANIFEST"}),
                         [](const auto& info) { return info.param.name; });

TEST_F(RocksDbFailure, ARenamedFolderAboveItChangesNothing) {
  WriteMany(20);
  const std::string moved = directory_path() + "-moved";
  std::filesystem::rename(directory_path(), moved);
  WriteMany(200);
  EXPECT_EQ(store_->Compact(), absl::OkStatus());
  faults_->Arm(Fault::kAppendNoSpace, ".log");
  const absl::Status status = WriteNext();
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  faults_->Disarm();
  WriteMany(20);  // after the database was opened afresh
  ExpectHoldsWhatWasDone();
  std::filesystem::rename(moved, directory_path());
  EXPECT_EQ(TryReopen(), absl::OkStatus());
}

// ---- no space -----------------------------------------------------------------------------------

// Debian's RocksDB aborts the process when it writes once more to a file that had no space. Wherever
// the disk becomes full, in a write, a flush, a compaction or an opening: no crash, and no loss.
TEST_F(RocksDbFailure, TheDiskMayBecomeFullAtAnyAppend) {
  for (int passing = 0; passing < 60; passing += 1 + passing / 8) {
    faults_->SetPassing(passing);
    faults_->Arm(Fault::kNoSpaceSoon, "");
    absl::Status status = WriteUntilFailure();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << passing << ": " << status;
    // There is a little space again, and it is used up by the recovery.
    faults_->SetPassing(passing);
    faults_->Arm(Fault::kNoSpaceSoon, "");
    status = WriteUntilFailure();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << passing << ": " << status;
    faults_->Disarm();
    WriteMany(1);
  }
  ExpectHoldsWhatWasDone();
}

TEST_F(RocksDbFailure, ACompactionMayFindTheDiskFullAtAnyAppend) {
  for (int passing = 0; passing < 40; passing += 1 + passing / 8) {
    WriteMany(100);
    ASSERT_EQ(store_->Flush(), absl::OkStatus());
    faults_->SetPassing(passing);
    faults_->Arm(Fault::kNoSpaceSoon, ".sst");
    store_->Compact().IgnoreError();  // small ones may not get that far
    faults_->Disarm();
    WriteMany(10);
  }
  ExpectHoldsWhatWasDone();
}

TEST_F(RocksDbFailure, WithoutSpaceForTheLogNothingIsStoredAndItGoesOnLater) {
  WriteMany(20);
  faults_->Arm(Fault::kAppendNoSpace, ".log");
  for (int i = 0; i < 3; ++i) {
    const absl::Status status = WriteNext();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  }
  EXPECT_GT(faults_->strikes(), 0);
  ExpectHoldsWhatWasDone();
  faults_->Disarm();
  WriteMany(20);
  ExpectHoldsWhatWasDone();
  store_.reset();
  Open();
  ExpectHoldsWhatWasDone();
}

// Ordered writes wait in memory for the next synced one. When that is refused they must not go with
// it, nor may it come back with them, even if the disk took all of it.
TEST_F(RocksDbFailure, ARefusedWriteTakesNoneOfTheOrderedOnesBeforeItAndLeavesNothing) {
  for (const Fault fault : {Fault::kAppendNoSpace, Fault::kAppendFails, Fault::kWrittenButFails}) {
    WriteMany(5);
    for (int i = 0; i < 30; ++i) ASSERT_EQ(WriteNext(Durability::kOrdered), absl::OkStatus());
    faults_->Arm(fault, ".log");
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(IsPassing(WriteNext()));
    EXPECT_GT(faults_->strikes(), 0);
    ExpectHoldsWhatWasDone();
    faults_->Disarm();
    EXPECT_EQ(store_->Write({}, Durability::kSynced), absl::OkStatus());  // recovers
    ExpectHoldsWhatWasDone();
    WriteMany(5);
    ExpectHoldsWhatWasDone();
  }
  store_.reset();
  Open();
  ExpectHoldsWhatWasDone();
}

// Whoever heard that nothing was stored must not find it there after a crash, however soon it comes.
TEST_F(RocksDbFailure, ARefusedWriteIsGoneBeforeItIsAnswered) {
  for (const Fault fault : {Fault::kWrittenButFails, Fault::kAppendNoSpace}) {
    WriteMany(5);
    ASSERT_EQ(WriteNext(Durability::kOrdered), absl::OkStatus());
    faults_->Arm(fault, ".log");
    EXPECT_TRUE(IsPassing(WriteNext()));
    ExpectCrashLeavesWhatWasDone();
    faults_->Disarm();
  }
  WriteMany(5);
  ExpectHoldsWhatWasDone();
}

// RocksDB notes in its MANIFEST which of the older logs are synced, after the sync of all of them. So
// the write that begins a log is in it when that note fails.
TEST_F(RocksDbFailure, AWriteThatWasSyncedAndThenRefusedIsGoneToo) {
  // Keeps the first log in use: its end would be noted as well, before the write.
  const StoreBatch promise{{PutMeta{"promise", "1"}}};
  ASSERT_EQ(store_->Write({&promise}, Durability::kSynced), absl::OkStatus());
  uint64_t n = 0;
  const auto write_next = [&] {
    const StoreBatch batch{
        {PutBoxcar{PgId(1), TimelineId(1), Lsn(++n), BytesRef::Own(std::string(8000, 'b'))}}};
    return store_->Write({&batch}, Durability::kSynced);
  };
  while (FilesEnding(directory_path(), ".sst").empty()) ASSERT_EQ(write_next(), absl::OkStatus());
  // The thread that flushes would sync the older log first.
  absl::Notification done;
  const auto wait = [](void* until) {
    static_cast<absl::Notification*>(until)->WaitForNotification();
  };
  rocksdb::Env::Default()->Schedule(wait, &done, rocksdb::Env::HIGH);
  faults_->Arm(Fault::kAppendFails, "MANIFEST");
  absl::Status status;
  while (status.ok()) status = write_next();
  EXPECT_TRUE(IsPassing(status)) << status;
  TemporaryDirectory copies;
  const std::string copy = copies.path() + "/store";
  CopyStore(directory_path(), copy);
  done.Notify();
  const auto store = RocksDbSegmentStore::Open(copy, SmallStore());
  ASSERT_EQ(store.status(), absl::OkStatus());
  EXPECT_EQ(*(*store)->FloorBoxcar(PgId(1), TimelineId(1), Lsn::Max()), Lsn(n - 1));
}

TEST_F(RocksDbFailure, ARecoveryThatLacksDescriptorsIsTriedAgain) {
  WriteMany(20);
  faults_->Arm(Fault::kAppendNoSpace, ".log");
  ASSERT_TRUE(absl::IsResourceExhausted(WriteNext()));
  faults_->Arm(Fault::kNoDescriptors, "");
  for (int i = 0; i < 3; ++i) {
    const absl::Status status = WriteNext();
    EXPECT_TRUE(absl::IsUnavailable(status)) << "nothing was stored: " << status;
  }
  EXPECT_GT(faults_->strikes(), 0);
  ExpectHoldsWhatWasDone();  // the database is closed only once it can be opened again
  faults_->Disarm();
  WriteMany(20);
  ExpectHoldsWhatWasDone();
  EXPECT_EQ(TryReopen(), absl::OkStatus()) << "the witness does not say that it was stopped";
}

TEST_F(RocksDbFailure, AfterACrashOnAFullDiskNothingOfTheRefusedWriteIsThere) {
  WriteMany(20);
  faults_->Arm(Fault::kAppendNoSpace, ".log");
  EXPECT_TRUE(absl::IsResourceExhausted(WriteNext()));
  store_.reset();  // RocksDB closes without flushing: what a crash leaves
  faults_->Disarm();
  Open();
  ExpectHoldsWhatWasDone();
  WriteMany(5);
  ExpectHoldsWhatWasDone();
}

TEST_F(RocksDbFailure, WithoutSpaceForTablesItRefusesInsteadOfBlockingAndGoesOnLater) {
  WriteMany(20);
  faults_->Arm(Fault::kAppendNoSpace, ".sst");
  absl::Status status = WriteUntilFailure();
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  EXPECT_GT(faults_->strikes(), 0);
  status = WriteNext();
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  ExpectHoldsWhatWasDone();
  faults_->Disarm();
  WriteMany(200);
  ExpectHoldsWhatWasDone();
  store_.reset();
  Open();
  ExpectHoldsWhatWasDone();
}

// A full node can still be fenced: promises are stored while background work has no room, and no
// write ever waits for it.
TEST_F(RocksDbFailure, WithoutSpaceForCompactionsPromisesGoOn) {
  // The compaction fails in a quiet store: behind a writer at full speed no memtable may be left.
  WriteMany(50);
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  WriteMany(50);
  faults_->Arm(Fault::kCompactionNoSpace, ".sst");
  EXPECT_FALSE(store_->Compact().ok());
  const absl::Status status = WriteNext();
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  int promises = 0;
  absl::Status last;
  for (; promises < 5000 && last.ok(); ++promises) {
    const StoreBatch batch{{PutMeta{"promise", std::string(2000, 'x')}}};
    last = store_->Write({&batch}, Durability::kSynced);
  }
  EXPECT_GT(promises, 5);
  EXPECT_TRUE(absl::IsResourceExhausted(last)) << last;  // memtables are full by now
  faults_->Disarm();
  WriteMany(50);
}

TEST_F(RocksDbFailure, SpaceComesAndGoesManyTimes) {
  for (int round = 0; round < 5; ++round) {
    faults_->Arm(Fault::kAppendNoSpace, round % 3 == 0 ? ".sst" : ".log");
    const absl::Status status = WriteUntilFailure();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_TRUE(absl::IsResourceExhausted(store_->Write({}, Durability::kSynced))) << round;
    faults_->Disarm();
    EXPECT_EQ(store_->Write({}, Durability::kSynced), absl::OkStatus()) << round;
    WriteMany(30);
    ExpectHoldsWhatWasDone();
  }
  store_.reset();
  Open();
  ExpectHoldsWhatWasDone();
}

// Readers in other threads see whole states while the writer writes, is refused, and recovers.
TEST_F(RocksDbFailure, ReadersGoOnWhileTheDatabaseIsRecovered) {
  const auto pair_of = [](uint64_t n) {
    return StoreBatch{{PutMeta{"a", std::to_string(n)}, PutMeta{"b", std::to_string(n)}}};
  };
  const StoreBatch start = pair_of(0);
  ASSERT_EQ(store_->Write({&start}, Durability::kSynced), absl::OkStatus());
  std::atomic<bool> done{false};
  std::atomic<int> reads{0};
  std::thread reader([&] {
    while (!done) {
      std::vector<std::string> values;
      const auto status =
          store_->ScanMeta("", [&](auto, auto value) { values.emplace_back(value); });
      EXPECT_EQ(status, absl::OkStatus());
      EXPECT_EQ(values.size(), 2u);
      EXPECT_EQ(values.front(), values.back());
      ++reads;
    }
  });
  for (uint64_t n = 1; n <= 300; ++n) {
    if (n % 50 == 0) faults_->Arm(Fault::kAppendNoSpace, ".log");
    const StoreBatch batch = pair_of(n);
    EXPECT_EQ(store_->Write({&batch}, Durability::kSynced).ok(), n % 50 != 0);
    faults_->Disarm();
  }
  while (reads == 0) std::this_thread::yield();
  done = true;
  reader.join();
}

// ---- rot that a compaction meets ----------------------------------------------------------------

TEST_F(RocksDbFailure, RotThatACompactionMeetsStopsTheStore) {
  WriteMany(300);
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  store_.reset();
  for (const auto& table : FilesEnding(directory_path(), ".sst")) {
    const auto half = static_cast<int64_t>(std::filesystem::file_size(table) / 2);
    if (half > 10'000) FlipBit(table, half);  // a block of data; indexes are read by the opening
  }
  Open();
  const absl::Status status = WriteUntilFailure();
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_TRUE(absl::IsInternal(WriteNext()));
  EXPECT_TRUE(absl::IsDataLoss(TryReopen()));
}

}  // namespace
}  // namespace hexad::storage_node
