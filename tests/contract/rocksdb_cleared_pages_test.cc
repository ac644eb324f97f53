// Pages that are cleared take no room on the disk any more, once nobody may read what they held.
#include <gtest/gtest.h>

#include <string>

#include "storage-node/log/timeline_log.h"
#include "storage-node/work/plan_runner.h"
#include "tests/contract/directory_watch.h"
#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

using quorum::RecordKind;

constexpr uint32_t kPageSize = 4096;
constexpr uint32_t kPages = 8192;
constexpr uint64_t kFileBytes = uint64_t{kPages} * kPageSize;
constexpr TimelineId kTimeline{1};
constexpr PgId kPg{7};
constexpr EpochId kEpoch{1, 1};

class RocksDbClearedPages : public testing::Test {
 protected:
  RocksDbClearedPages() {
    StoreOptions options = SmallStore();
    options.memory_bytes = 64 << 20;  // as a node has: what is dropped fits into memory
    auto opened = RocksDbSegmentStore::Open(directory_.path(), options);
    EXPECT_TRUE(opened.ok()) << opened.status();
    store_ = *std::move(opened);
  }

  // A record of this kind for each page of the file.
  void Write(RecordKind kind, const std::string& payload) {
    quorum::BoxcarBuilder builder(kTimeline, kPg, kEpoch);
    for (uint32_t page = 0; page < kPages; ++page) {
      quorum::RecordView record;
      record.volume_prev = record.pg_prev = last_;
      record.lsn = last_ = last_.Next();
      record.page = PageNo(page);
      record.epoch_number = kEpoch.number;
      record.kind = kind;
      record.flags = quorum::RecordFlags::kAll;
      record.commit_time = CommitTime(1);
      record.payload = payload;
      builder.Add(record);
      if (builder.size() < quorum::kMaxBoxcarBytes / 2 && page + 1 < kPages) continue;
      ASSERT_EQ(log_.Load(builder.Seal(Lsn(), Lsn())), TimelineLog::Fit::kNew);
    }
    log_.HearVdl(kEpoch, last_);
  }

  void Coalesce(std::optional<CoalescePlan> plan) {
    ASSERT_TRUE(plan.has_value());
    plan->pg = kPg;
    plan->page_size = kPageSize;
    log_.CoalesceStarted(*plan);
    const auto run = RunCoalesce(*store_, *plan);
    ASSERT_TRUE(run.ok()) << run.status();
    log_.CoalesceDone(plan->up_to);
  }

  // The sweep only starts the compaction.
  void AwaitShrinking() {
    DirectoryWatch watch(directory_.path());
    while (store_->ApproximateBytes(kPg, kTimeline) >= kFileBytes / 20) {
      ASSERT_TRUE(watch.AwaitChanges(1)) << store_->ApproximateBytes(kPg, kTimeline);
    }
  }

  TemporaryDirectory directory_;
  std::unique_ptr<RocksDbSegmentStore> store_;
  TimelineLog log_{kTimeline, quorum::PgPath::Root(kTimeline).Fork(kEpoch, Lsn(), Lsn(1), Lsn()),
                   CoalescedMark{}};
  Lsn last_;
};

TEST_F(RocksDbClearedPages, GiveTheDiskBackOnceTheFloorHasPassedThem) {
  Write(RecordKind::kPageImage, std::string(kPageSize, 'x'));
  Coalesce(log_.PlanCoalesce());
  const Lsn full = last_;
  log_.HearPgmrpl(full);
  Write(RecordKind::kNewPage, "");
  Coalesce(log_.PlanCoalesce());
  Coalesce(log_.PlanSweep());
  ASSERT_EQ(store_->Compact(), absl::OkStatus());
  EXPECT_GE(store_->ApproximateBytes(kPg, kTimeline), kFileBytes) << "it can still be read";

  log_.HearPgmrpl(last_);
  Coalesce(log_.PlanSweep());
  AwaitShrinking();
}

// The floor was there before the clears left the hot log: each page gets a version and loses one.
TEST_F(RocksDbClearedPages, GiveTheDiskBackWhenTheyComeLate) {
  Write(RecordKind::kPageImage, std::string(kPageSize, 'x'));
  Coalesce(log_.PlanCoalesce());
  ASSERT_EQ(store_->Compact(), absl::OkStatus());
  Write(RecordKind::kNewPage, "");
  log_.HearPgmrpl(last_);
  Coalesce(log_.PlanCoalesce());
  Coalesce(log_.PlanSweep());
  AwaitShrinking();
}

}  // namespace
}  // namespace hexad::storage_node
