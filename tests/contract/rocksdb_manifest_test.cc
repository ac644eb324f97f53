// The MANIFEST of a store that stays open is bounded, and a rollover loses nothing.
#include <gtest/gtest.h>

#include <atomic>
#include <set>
#include <thread>

#include "quorum/base/check.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/store_pattern.h"
#include "tests/contract/tested_store.h"
#include "tests/unit/eventually.h"

namespace hexad::storage_node {
namespace {

class ManifestRollover : public testing::Test {
 protected:
  static constexpr uint64_t kSeed = 7;
  static constexpr size_t kWriteBytes = 2000;
  static constexpr uint64_t kGrowthBytes = 2000;
  static constexpr uint64_t kReserveBytes = 16 << 20;

  ManifestRollover() {
    StoreOptions options = SmallStore();
    options.manifest_growth_bytes = kGrowthBytes;
    options.reserve_bytes = kReserveBytes;
    options.file_system = faults_;
    auto opened = RocksDbSegmentStore::Open(directory_.path(), options);
    INVARIANT(opened.ok());
    store_ = *std::move(opened);
  }

  ManifestSize Manifest() const { return CurrentManifest(directory_.path()).value(); }

  absl::Status WriteNext() {
    const StoreBatch batch = MakeWrite(kSeed, written_ + 1, kWriteBytes).batch;
    absl::Status status = store_->Write({&batch}, Durability::kOrdered);
    if (status.ok()) ++written_;
    return status;
  }
  // The second write is only in memory when the next call rolls over.
  void GrowManifest() {
    ASSERT_EQ(WriteNext(), absl::OkStatus());
    ASSERT_EQ(store_->Flush(), absl::OkStatus());
    ASSERT_EQ(WriteNext(), absl::OkStatus());
  }
  void GrowUntilRollover() {
    const uint64_t number = Manifest().number;
    for (int i = 0; i < 100 && Manifest().number == number; ++i) GrowManifest();
    ASSERT_GT(Manifest().number, number);
  }
  void ExpectEveryWrite(const SegmentStore& store) const {
    const auto all = ReadAll(store, PatternUniverse());
    ASSERT_EQ(all.status(), absl::OkStatus());
    EXPECT_TRUE(*all == ModelAfter(kSeed, written_, kWriteBytes));
  }

  const std::shared_ptr<FaultFileSystem> faults_ = std::make_shared<FaultFileSystem>();
  TemporaryDirectory directory_;  // outlives the store
  std::unique_ptr<RocksDbSegmentStore> store_;
  uint64_t written_ = 0;
};

TEST_F(ManifestRollover, BoundsTheFileAndFailsNoReadOrWrite) {
  std::atomic<int> reads = 0;
  std::jthread reader([&](const std::stop_token& stop) {
    for (; !stop.stop_requested(); ++reads) {
      EXPECT_EQ(store_->ScanMeta("", [](auto, auto) {}), absl::OkStatus());
      std::this_thread::yield();
    }
  });
  std::set<uint64_t> numbers;
  uint64_t largest = 0;
  for (int i = 0; i < 100; ++i) {
    const int reads_before = reads;
    GrowManifest();
    ASSERT_TRUE(unit::Eventually([&] { return reads > reads_before; }));
    numbers.insert(Manifest().number);
    largest = std::max(largest, Manifest().bytes);
  }
  reader = {};
  EXPECT_GT(numbers.size(), 3U);
  EXPECT_LT(numbers.size(), 40U);
  EXPECT_LT(largest, 16'000U) << "without rollovers it reaches 60,000 bytes";
  ExpectEveryWrite(*store_);
}

TEST_F(ManifestRollover, TheWitnessFollowsTheNewFile) {
  GrowUntilRollover();
  const ManifestSize before = Manifest();
  ASSERT_EQ(store_->Flush(), absl::OkStatus());
  store_.reset();
  ASSERT_EQ(Manifest().number, before.number);
  ASSERT_GT(Manifest().bytes, before.bytes);
  for (const auto& file : std::filesystem::directory_iterator(directory_.path())) {
    if (file.path().filename().string().starts_with("MANIFEST")) {
      std::filesystem::resize_file(file.path(), before.bytes);
    }
  }
  const absl::Status opened = RocksDbSegmentStore::Open(directory_.path(), SmallStore()).status();
  EXPECT_TRUE(absl::IsDataLoss(opened)) << opened;
}

TEST_F(ManifestRollover, WaitsWhileTheDiskRefusesNewFiles) {
  const uint64_t number = Manifest().number;
  faults_->Arm(Fault::kAppendFails, "HEXAD.try");
  for (int i = 0; i < 20; ++i) GrowManifest();
  EXPECT_GT(faults_->strikes(), 0);
  EXPECT_EQ(Manifest().number, number);
  faults_->Disarm();
  GrowUntilRollover();
  ExpectEveryWrite(*store_);
}

TEST_F(ManifestRollover, NeverUsesTheReserve) {
  const uint64_t number = Manifest().number;
  faults_->SetFreeSpace(kReserveBytes + 1);
  for (int i = 0; i < 20; ++i) GrowManifest();
  EXPECT_EQ(Manifest().number, number);
  faults_->SetFreeSpace(3 * kReserveBytes);
  GrowUntilRollover();
}

TEST_F(ManifestRollover, OneThatFailsRefusesWritesUntilItSucceeds) {
  faults_->Arm(Fault::kAppendFails, ".dbtmp");  // the next CURRENT
  absl::Status status;
  for (int i = 0; i < 100 && status.ok(); ++i) {
    ASSERT_EQ(store_->Flush(), absl::OkStatus());
    status = WriteNext();
  }
  EXPECT_TRUE(IsPassing(status)) << status;
  ExpectEveryWrite(*store_);
  faults_->Disarm();
  GrowUntilRollover();
  ExpectEveryWrite(*store_);
}

}  // namespace
}  // namespace hexad::storage_node
