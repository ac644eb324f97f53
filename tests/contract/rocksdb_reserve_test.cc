// RocksDbSegmentStore on a disk that is nearly full.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "tests/contract/directory_watch.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kReserve = 1000;

absl::StatusOr<std::unique_ptr<RocksDbSegmentStore>> OpenWithReserve(
    const TemporaryDirectory& directory, const std::shared_ptr<FaultFileSystem>& files) {
  StoreOptions options = SmallStore();
  options.reserve_bytes = kReserve;
  options.file_system = files;
  return RocksDbSegmentStore::Open(directory.path(), options);
}

// The reserve keeps room for promises, and for the coalescer to make room.
TEST(RocksDbReserve, RefusesBoxcarsFirstThenVersionsAndNeverPromises) {
  const StoreBatch boxcar{{PutBoxcar{PgId(1), TimelineId(1), Lsn(1), BytesRef::Own("b")}}};
  const StoreBatch version{
      {PutVersion{PgId(1), PageNo(0), TimelineId(1), Lsn(1), VersionKind::kImage, "p"}}};
  const StoreBatch promise{{PutMeta{"k", "v"}, DropLog{PgId(1), TimelineId(1), Lsn(9)}}};
  const StoreBatch refill{.ops = boxcar.ops, .urgent = true};
  const auto codes = [&](uint64_t free_bytes) {
    TemporaryDirectory directory;
    const auto files = std::make_shared<FaultFileSystem>();
    auto store = OpenWithReserve(directory, files);
    EXPECT_EQ(store.status(), absl::OkStatus());
    files->SetFreeSpace(free_bytes);
    std::vector<absl::StatusCode> result;
    for (const StoreBatch* batch : {&boxcar, &refill, &version, &promise}) {
      result.push_back((*store)->Write({batch}, Durability::kSynced).code());
    }
    return result;
  };
  using enum absl::StatusCode;
  EXPECT_THAT(codes(kReserve), testing::ElementsAre(kOk, kOk, kOk, kOk));
  EXPECT_THAT(codes(kReserve - 1), testing::ElementsAre(kResourceExhausted, kOk, kOk, kOk));
  EXPECT_THAT(codes(kReserve / 4 - 1), testing::ElementsAre(kResourceExhausted, kResourceExhausted,
                                                            kResourceExhausted, kOk));
}

// Far from the reserve a look at the free space serves for a moment; near it every write looks.
TEST(RocksDbReserve, IsSeenAtOnceWhenItIsNearAndSoonWhenItIsFar) {
  const StoreBatch boxcar{{PutBoxcar{PgId(1), TimelineId(1), Lsn(1), BytesRef::Own("b")}}};
  for (const bool near : {true, false}) {
    TemporaryDirectory directory;
    const auto files = std::make_shared<FaultFileSystem>();
    auto store = OpenWithReserve(directory, files);
    ASSERT_EQ(store.status(), absl::OkStatus());
    files->SetFreeSpace(near ? kReserve : 4 * kReserve);
    ASSERT_EQ((*store)->Write({&boxcar}, Durability::kSynced), absl::OkStatus());
    files->SetFreeSpace(kReserve - 1);
    absl::Status status = (*store)->Write({&boxcar}, Durability::kSynced);
    if (near) {
      EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    }
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (status.ok() && std::chrono::steady_clock::now() < give_up) {
      status = (*store)->Write({&boxcar}, Durability::kOrdered);
    }
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  }
}

// The disk has room for a recovery, and too little for a compaction of the pages.
class RocksDbPostponed : public testing::Test {
 protected:
  static constexpr uint64_t kMiB = 1 << 20;
  static constexpr PgId kPg{7};
  static constexpr TimelineId kMain{1};
  static constexpr TimelineId kClone{2};
  static constexpr uint32_t kPages = 16;  // a MiB
  static constexpr size_t kStall = 64;    // tables of level 0 at which RocksDB stops writes

  void SetUp() override {
    StoreOptions options = SmallStore();
    options.memory_bytes = 64 * kMiB;
    options.reserve_bytes = 4 * kMiB;  // so near that each write looks at the free space
    options.now = [this] { return now_.load(); };
    options.file_system = faults_;
    auto opened = RocksDbSegmentStore::Open(directory_.path(), options);
    ASSERT_EQ(opened.status(), absl::OkStatus());
    store_ = *std::move(opened);
    for (int table = 0; table < 12; ++table) ASSERT_EQ(AddTable(kPages), absl::OkStatus());
    faults_->SetFreeSpace(8 * kMiB);
    faults_->Arm(Fault::kCompactionNoSpace, ".sst");
    ASSERT_FALSE(store_->Compact().ok());
  }

  absl::Status Write(StoreOp op) {
    const StoreBatch batch{{std::move(op)}};
    return store_->Write({&batch}, Durability::kSynced);
  }
  // All of them overlap.
  absl::Status AddTable(uint32_t pages) {
    const std::string image(kMiB / kPages, 'p');
    const Lsn lsn(++tables_);
    absl::Status status = Write(PutVersion{kPg, PageNo(0), kMain, lsn, VersionKind::kImage, "m"});
    for (uint32_t page = 0; page < pages && status.ok(); ++page) {
      status = Write(PutVersion{kPg, PageNo(page), kClone, lsn, VersionKind::kImage, image});
    }
    return status.ok() ? store_->Flush() : status;
  }
  void AddTablesUpTo(size_t count) {
    while (tables_ < count) ASSERT_EQ(AddTable(1), absl::OkStatus()) << tables_;
  }
  void LetTimePass() { now_ = now_.load() + PostponedCompactions::kFor; }
  size_t Tables() const { return FilesEnding(directory_.path(), ".sst").size(); }

  std::atomic<PostponedCompactions::Time> now_;
  const std::shared_ptr<FaultFileSystem> faults_ = std::make_shared<FaultFileSystem>();
  TemporaryDirectory directory_;
  std::unique_ptr<RocksDbSegmentStore> store_;

 private:
  uint64_t tables_ = 0;
};

TEST_F(RocksDbPostponed, WritesGoOnUntilATrySucceeds) {
  AddTablesUpTo(kStall + 8);
  EXPECT_GE(Tables(), kStall + 8);
  DirectoryWatch watch(directory_.path());
  faults_->Arm(Fault::kCompactionNoSpace, ".sst");  // counts anew
  LetTimePass();
  ASSERT_EQ(Write(PutMeta{"promise", "1"}), absl::OkStatus());
  while (faults_->strikes() == 0) ASSERT_TRUE(watch.AwaitChanges(1));
  faults_->Disarm();
  // The store hears of that failure a moment later.
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (Tables() >= kStall) {
    ASSERT_LT(std::chrono::steady_clock::now(), give_up);
    LetTimePass();
    ASSERT_EQ(Write(PutMeta{"promise", "2"}), absl::OkStatus());
  }
}

TEST_F(RocksDbPostponed, AStoreThatRefusesWritesTriesAgainToo) {
  AddTablesUpTo(20);
  ASSERT_EQ(Write(DropTimeline{kPg, kClone}), absl::OkStatus());
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  faults_->Disarm();  // what is left after the drop fits
  faults_->SetFreeSpace(kMiB);
  DirectoryWatch watch(directory_.path());
  LetTimePass();
  EXPECT_TRUE(absl::IsResourceExhausted(store_->Write({}, Durability::kSynced)));
  while (Tables() > 3) ASSERT_TRUE(watch.AwaitChanges(1)) << Tables();
  EXPECT_LT(store_->ApproximateBytes(kPg, kClone), kMiB);
  const auto kept = store_->ReadVersions(kPg, PageNo(0), {{kMain, Lsn::First(), Lsn::Max()}});
  ASSERT_EQ(kept.status(), absl::OkStatus());
  EXPECT_FALSE(kept->empty());
}

// The try writes to the MANIFEST, and a file of options.
TEST_F(RocksDbPostponed, TheDiskMayBecomeFullAtAnyAppendOfATry) {
  AddTablesUpTo(20);
  for (int passing = 0; passing < 30; passing += 1 + passing / 8) {
    faults_->SetPassing(passing);
    faults_->Arm(Fault::kNoSpaceSoon, "");
    LetTimePass();
    const absl::Status status = Write(PutMeta{"promise", "1"});
    EXPECT_TRUE(status.ok() || IsPassing(status)) << passing << ": " << status;
    faults_->Arm(Fault::kCompactionNoSpace, ".sst");
    // Each failure, heard of late, may refuse one write.
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (!AddTable(0).ok()) ASSERT_LT(std::chrono::steady_clock::now(), give_up) << passing;
  }
}

}  // namespace
}  // namespace hexad::storage_node
