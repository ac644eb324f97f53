// Directories that are refused after a failed write: what is whole comes back, what lost something
// does not.
#include "storage-node/store/rocksdb_verification.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "quorum/base/check.h"
#include "quorum/log/boxcar.h"
#include "storage-node/values/value_store.h"
#include "tests/contract/fault_file_system.h"
#include "tests/contract/store_pattern.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr uint64_t kSeed = 31;
constexpr size_t kBytes = 1500;

class RocksDbVerification : public testing::Test {
 protected:
  // A store that stopped because an fsync failed.
  RocksDbVerification() {
    const auto faults = std::make_shared<FaultFileSystem>();
    StoreOptions options = SmallStore();
    options.file_system = faults;
    const auto store = RocksDbSegmentStore::Open(path(), options);
    INVARIANT(store.ok());
    for (;;) {
      const StoreBatch batch = NextBatch();
      if (!(*store)->Write({&batch}, Durability::kSynced).ok()) break;
      if (++done_ == 300) INVARIANT((*store)->Flush().ok());
      if (done_ == 400) faults->Arm(Fault::kSyncFails, ".log");
    }
  }

  // Its boxcar is one as writers send them: that its own checksum is right is verified too.
  StoreBatch NextBatch() const {
    StoreBatch batch = MakeWrite(kSeed, done_ + 1, kBytes).batch;
    auto& put = std::get<PutBoxcar>(batch.ops.front());
    quorum::BoxcarBuilder builder(put.timeline, put.pg, EpochId{1, 1});
    quorum::RecordView record;
    record.lsn = put.first_lsn;
    record.volume_prev = record.pg_prev = put.first_lsn.Prev();
    record.epoch_number = 1;
    record.kind = quorum::RecordKind::kNop;
    record.flags = quorum::RecordFlags::kAll;
    builder.Add(record);
    put.bytes = builder.Seal(Lsn::None(), Lsn::None()).bytes;
    return batch;
  }

  const std::string& path() const { return directory_.path(); }
  absl::Status TryOpen() { return RocksDbSegmentStore::Open(path(), SmallStore()).status(); }
  void ExpectRefused() {
    const absl::Status status = TryOpen();
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("hexad doctor"));
  }

 private:
  TemporaryDirectory directory_;

 protected:
  uint64_t done_ = 0;
};

TEST_F(RocksDbVerification, WhatIsWholeIsGivenBack) {
  ExpectRefused();
  EXPECT_THAT(*WhyStopped(path()), HasSubstr("Input/output error"));
  const auto looked = VerifyStore(path(), IfWhole::kLeave);
  ASSERT_EQ(looked.status(), absl::OkStatus());
  EXPECT_GT(looked->versions, 0u);
  ExpectRefused();
  EXPECT_EQ(VerifyStore(path(), IfWhole::kGiveBack).status(), absl::OkStatus());
  EXPECT_EQ(*WhyStopped(path()), "");
  const auto store = RocksDbSegmentStore::Open(path(), SmallStore());
  ASSERT_EQ(store.status(), absl::OkStatus());
  const auto all = ReadAll(**store, PatternUniverse());
  ASSERT_EQ(all.status(), absl::OkStatus());
  EXPECT_GE(ProgressOf(*all), done_);
  EXPECT_EQ(all->versions, ModelAfter(kSeed, ProgressOf(*all), kBytes).versions);
}

TEST_F(RocksDbVerification, WhatLostSomethingIsNot) {
  const auto refuse = [&](const std::string& what) {
    const auto verdict = VerifyStore(path(), IfWhole::kGiveBack);
    EXPECT_TRUE(absl::IsDataLoss(verdict.status())) << what << ": " << verdict.status();
    ExpectRefused();
  };
  for (const fs::path& table : FilesEnding(path(), ".sst")) {
    const auto size = static_cast<int64_t>(fs::file_size(table));
    for (const int64_t at : {int64_t{30}, size / 2}) {
      FlipBit(table, at);
      refuse(table.filename().string());
      FlipBit(table, at);
    }
  }
  const fs::path log = FilesEnding(path(), ".log").back();
  FlipBit(log, static_cast<int64_t>(fs::file_size(log)) / 3);
  refuse("a bit of the log");
  fs::resize_file(log, fs::file_size(log) / 3);
  refuse("a part of the log");
  fs::remove(log);
  refuse("the log");
}

TEST_F(RocksDbVerification, WhatIsInUseOrNoStoreIsLeftAlone) {
  ASSERT_EQ(VerifyStore(path(), IfWhole::kGiveBack).status(), absl::OkStatus());
  const auto store = RocksDbSegmentStore::Open(path(), SmallStore());
  ASSERT_EQ(store.status(), absl::OkStatus());
  const auto busy = VerifyStore(path(), IfWhole::kLeave);
  EXPECT_TRUE(absl::IsFailedPrecondition(busy.status())) << busy.status();
  EXPECT_THAT(std::string(busy.status().message()), HasSubstr("in use"));
  EXPECT_TRUE(absl::IsFailedPrecondition(VerifyStore(path() + "/no", IfWhole::kLeave).status()));
  EXPECT_FALSE(fs::exists(path() + "/no"));
  const TemporaryDirectory empty;
  EXPECT_TRUE(absl::IsFailedPrecondition(VerifyStore(empty.path(), IfWhole::kLeave).status()));
  EXPECT_EQ(*WhyStopped(empty.path()), "");
}

}  // namespace
}  // namespace hexad::storage_node
