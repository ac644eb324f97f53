// Dropped log and pages give their files back, and nothing that was dropped comes back with them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "rocksdb/version.h"
#include "tests/contract/directory_watch.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

constexpr PgId kPg{7};
constexpr TimelineId kMain{1};
constexpr size_t kBoxcarBytes = 64 << 10;
constexpr uint64_t kBoxcars = 1600;  // 100 MiB: more than one level
constexpr uint64_t kMiB = 1 << 20;

class RocksDbReclaim : public testing::Test {
 protected:
  void Open(uint64_t reclaim_bytes) {
    store_.reset();
    StoreOptions options = SmallStore();
    options.memory_bytes = 64 * kMiB;  // some 170 boxcars in a file
    options.reclaim_bytes = reclaim_bytes;
    options.file_system = faults_;
    auto opened = RocksDbSegmentStore::Open(directory_.path(), options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    store_ = *std::move(opened);
  }

  void Write(std::vector<StoreOp> ops) {
    const StoreBatch batch{std::move(ops)};
    ASSERT_EQ(store_->Write({&batch}, Durability::kOrdered), absl::OkStatus());
  }
  void Put(uint64_t lsn) {
    Write({PutBoxcar{kPg, kMain, Lsn(lsn), BytesRef::Own(std::string(kBoxcarBytes, 'b'))}});
  }
  void Drop(uint64_t below) { Write({DropLog{kPg, kMain, Lsn(below)}}); }
  void Fill() {
    for (uint64_t lsn = 1; lsn <= kBoxcars; ++lsn) Put(lsn);
    ASSERT_EQ(store_->Compact(), absl::OkStatus());
  }

  std::vector<uint64_t> Log() {
    std::vector<uint64_t> lsns;
    const auto status = store_->ScanLog(kPg, kMain, Lsn::None(), [&](Lsn lsn, const BytesRef&) {
      lsns.push_back(lsn.value());
      return true;
    });
    EXPECT_EQ(status, absl::OkStatus());
    return lsns;
  }
  size_t Tables() { return FilesEnding(directory_.path(), ".sst").size(); }

  TemporaryDirectory directory_;
  std::shared_ptr<FaultFileSystem> faults_ = std::make_shared<FaultFileSystem>();
  std::unique_ptr<RocksDbSegmentStore> store_;
};

std::vector<uint64_t> From(uint64_t lsn) {
  std::vector<uint64_t> lsns;
  for (; lsn <= kBoxcars; ++lsn) lsns.push_back(lsn);
  return lsns;
}

TEST_F(RocksDbReclaim, TheFilesOfDroppedLogAreGoneWhenTheDropReturns) {
  Open(kMiB);
  Fill();
  ASSERT_GE(store_->ApproximateBytes(kPg, kMain), 100 * kMiB);
  Drop(kBoxcars - 50);
  EXPECT_LT(store_->ApproximateBytes(kPg, kMain), 20 * kMiB);  // the file that it ends in
  EXPECT_LT(store_->ApproximateBytes(), 25 * kMiB);
  EXPECT_EQ(Log(), From(kBoxcars - 50));
  Open(kMiB);
  EXPECT_EQ(Log(), From(kBoxcars - 50));
}

// A power cut would take the drop, and the page versions before it, but not bring the files back.
TEST_F(RocksDbReclaim, FilesGoOnlyOnceTheDropIsDurable) {
  Open(kMiB);
  Fill();
  const size_t tables = Tables();
  faults_->Arm(Fault::kSyncFails, ".log");
  const StoreBatch drop{{DropLog{kPg, kMain, Lsn(kBoxcars - 50)}}};
  EXPECT_FALSE(store_->Write({&drop}, Durability::kOrdered).ok());
  EXPECT_EQ(faults_->strikes(), 1);
  EXPECT_EQ(Tables(), tables);
}

TEST_F(RocksDbReclaim, LittleDroppedLogIsLeftToCompaction) {
  Open(8 * kMiB);
  Fill();
  const size_t tables = Tables();
  Drop(100);  // 6 MiB
  EXPECT_EQ(Tables(), tables);
  EXPECT_EQ(Log(), From(100));
}

// The tombstone of an earlier drop comes to lie alone in a file above boxcars that it hides. When
// that file is deleted, and one of those boxcars' is not, they must stay hidden.
TEST_F(RocksDbReclaim, WhatAnEarlierDropHidesStaysHidden) {
  Open(422 * kBoxcarBytes);
  Fill();
  Drop(420);  // too little for its files
  const size_t tables = Tables();
  DirectoryWatch watch(directory_.path());
  for (int i = 0; i < 4; ++i) {  // so many flushes start a compaction into the level below
    Put(421);
    ASSERT_EQ(store_->Flush(), absl::OkStatus());
  }
  // RocksDB 9 splits the tombstone over two files.
  const size_t outputs = ROCKSDB_MAJOR < 8 ? 1 : 2;
  while (Tables() > tables + outputs) ASSERT_TRUE(watch.AwaitChanges(1));
  ASSERT_EQ(Log(), From(420));
  Drop(424);
  EXPECT_EQ(Log(), From(424));
  EXPECT_LT(Tables(), tables);
  Open(422 * kBoxcarBytes);
  EXPECT_EQ(Log(), From(424));
}

// Tables of level 0 cannot just be deleted, and these are too few for a compaction.
TEST_F(RocksDbReclaim, ThePagesOfADroppedTimelineGoWithoutFurtherWrites) {
  Open(kMiB);
  const std::string image(kBoxcarBytes, 'p');
  constexpr TimelineId kClone{2};
  const std::vector<PgId> pgs = {kPg, PgId(8), PgId(9), PgId(10)};  // none has a table's worth
  Write({PutVersion{kPg, PageNo(0), kMain, Lsn(1), VersionKind::kImage, image}});
  for (uint32_t page = 0; page < 640; ++page) {
    Write({PutVersion{pgs[page % pgs.size()], PageNo(page), kClone, Lsn(1), VersionKind::kImage,
                      image}});
  }
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  std::vector<StoreOp> drops;
  for (const PgId pg : pgs) {
    ASSERT_GE(store_->ApproximateBytes(pg, kClone), 9 * kMiB);
    drops.emplace_back(DropTimeline{pg, kClone});
  }
  DirectoryWatch watch(directory_.path());
  Write(drops);
  while (Tables() > 3) ASSERT_TRUE(watch.AwaitChanges(1)) << Tables();
  EXPECT_LT(store_->ApproximateBytes(kPg, kClone), kMiB);
  const auto kept = store_->ReadVersions(kPg, PageNo(0), {{kMain, Lsn::First(), Lsn::Max()}});
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_EQ(kept->size(), 1U);
}

TEST_F(RocksDbReclaim, AnEmptyCloneHasNoBytesWhileItsParentIsWritten) {
  Open(kMiB);
  std::atomic<bool> written = false;
  std::thread parent([&] {
    for (uint64_t lsn = 1; lsn <= 20'000; ++lsn)
      Write({PutBoxcar{kPg, kMain, Lsn(lsn), BytesRef::Own("record")}});
    written = true;
  });
  uint64_t bytes = 0;
  while (!written) bytes += store_->ApproximateBytes(kPg, TimelineId(2));
  parent.join();
  EXPECT_EQ(bytes, 0U);
  EXPECT_GT(store_->ApproximateBytes(kPg, kMain), 0U);
}

}  // namespace
}  // namespace hexad::storage_node
