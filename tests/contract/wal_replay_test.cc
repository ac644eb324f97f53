// Zeros at the start and the end of a WAL file, which RocksDB alone misreads.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage-node/store/store_directory.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

class WalReplay : public testing::Test {
 protected:
  void SetUp() override {
    directory_ = StoreDirectory::Open(root_.path()).value();
    ASSERT_EQ(Open(/*fresh=*/true), absl::OkStatus());
  }

  absl::Status Open(bool fresh = false) {
    database_.reset();
    witness_.reset();
    witness_ = StoreWitness::Open(directory_->path(), fresh).value();
    auto opened = RocksDbDatabase::Open(*directory_, options_, *witness_,
                                        std::make_shared<PostponedCompactions>(options_.now));
    if (!opened.ok()) return opened.status();
    database_ = *std::move(opened);
    return absl::OkStatus();
  }

  void Put(ColumnFamily family, const std::string& key, size_t bytes = 1000,
           Durability durability = Durability::kSynced) {
    rocksdb::WriteOptions write;
    write.sync = durability == Durability::kSynced;
    ASSERT_TRUE(
        database_->db().Put(write, database_->family(family), key, std::string(bytes, 'x')).ok());
    database_->wal().Accept();
    if (!write.sync) return;
    ASSERT_EQ(witness_->Advance(database_->db().GetLatestSequenceNumber()), absl::OkStatus());
  }

  bool Has(ColumnFamily family, const std::string& key) {
    std::string value;
    return database_->db().Get({}, database_->family(family), key, &value).ok();
  }

  // Starts another WAL file. The older ones stay while the log family has writes in them.
  void FlushMeta() {
    Put(kMetaFamily, "flushed");
    ASSERT_TRUE(database_->db().Flush({}, database_->family(kMetaFamily)).ok());
  }

  std::vector<std::filesystem::path> Wals() const { return FilesEnding(root_.path(), ".log"); }

  void CloseAndZeroFirstSector() {
    database_.reset();
    std::fstream(Wals().front(), std::ios::in | std::ios::out) << std::string(512, '\0');
  }

  const StoreOptions options_{.reserve_bytes = 0};
  TemporaryDirectory root_;
  std::unique_ptr<StoreDirectory> directory_;
  std::unique_ptr<StoreWitness> witness_;
  std::unique_ptr<RocksDbDatabase> database_;
};

TEST_F(WalReplay, PaddingShorterThanAHeaderIsNotCorruption) {
  for (size_t zeros = 1; zeros <= 7; ++zeros) {
    const std::string key = std::to_string(zeros);
    Put(kLogFamily, key);
    FlushMeta();
    database_.reset();
    const auto wals = Wals();
    std::ofstream(wals.at(wals.size() - 2), std::ios::app) << std::string(zeros, '\0');
    ASSERT_EQ(Open(), absl::OkStatus()) << zeros;
    EXPECT_TRUE(Has(kLogFamily, key));
  }
}

TEST_F(WalReplay, EmptyFilesOfEarlierStartsAreNotHoles) {
  const std::filesystem::path first = Wals().front();
  ASSERT_EQ(Open(), absl::OkStatus());
  Put(kLogFamily, "a");
  database_.reset();
  std::ofstream(first).close();  // a power cut has undone its deletion
  ASSERT_EQ(Open(), absl::OkStatus());
  EXPECT_TRUE(Has(kLogFamily, "a"));
}

TEST_F(WalReplay, AZeroedFirstBlockIsNotSkipped) {
  constexpr size_t kEnd = (32 << 10) - 3;  // the next record starts the second block
  Put(kLogFamily, "a", 16'000);
  Put(kLogFamily, "b",
      16'000 + kEnd - 2 * LogEnd(Wals().front()) - 1);  // its length takes a byte more
  ASSERT_EQ(LogEnd(Wals().front()), kEnd);
  Put(kLogFamily, "c");
  CloseAndZeroFirstSector();
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
}

TEST_F(WalReplay, AZeroedOldestFileIsNotHiddenByLaterFlushes) {
  Put(kLogFamily, "a");
  FlushMeta();
  FlushMeta();
  CloseAndZeroFirstSector();
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss) << "also once the WAL is deleted";
}

TEST_F(WalReplay, AZeroedOldestFileIsFoundAlthoughNoWriteFollowsIt) {
  Put(kLogFamily, "a");
  FlushMeta();
  CloseAndZeroFirstSector();
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
}

TEST_F(WalReplay, AZeroedOldestFileIsFoundAlthoughOnlyUnsyncedWritesFollow) {
  Put(kLogFamily, "a");
  Put(kMetaFamily, "flushed", 1000, Durability::kOrdered);
  ASSERT_TRUE(database_->db().Flush({}, database_->family(kMetaFamily)).ok());
  Put(kMetaFamily, "later", 1000, Durability::kOrdered);
  CloseAndZeroFirstSector();
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
}

TEST_F(WalReplay, AFullyFlushedFileIsNotNeeded) {
  const std::filesystem::path first = Wals().front();
  FlushMeta();
  database_.reset();
  std::ofstream(first).close();  // a power cut has undone its deletion
  ASSERT_EQ(Open(), absl::OkStatus());
  ASSERT_EQ(Open(), absl::OkStatus());
  EXPECT_TRUE(Has(kMetaFamily, "flushed"));
}

TEST_F(WalReplay, WritesAfterATornTailSurviveTheNextStart) {
  FlushMeta();
  Put(kLogFamily, "a");
  Put(kLogFamily, "torn", 1000, Durability::kOrdered);
  ASSERT_TRUE(
      database_->db().CompactRange({}, database_->family(kMetaFamily), nullptr, nullptr).ok());
  database_.reset();
  std::filesystem::resize_file(Wals().back(), LogEnd(Wals().back()) - 10);
  ASSERT_EQ(Open(), absl::OkStatus());
  Put(kLogFamily, "b");
  ASSERT_EQ(Open(), absl::OkStatus());
  EXPECT_TRUE(Has(kLogFamily, "a"));
  EXPECT_FALSE(Has(kLogFamily, "torn"));
  EXPECT_TRUE(Has(kLogFamily, "b"));
}

}  // namespace
}  // namespace hexad::storage_node
