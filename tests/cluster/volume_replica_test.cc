// Handles with OpenOptions::follow, against real nodes. `hexad-sim --replica` covers their faults.
#include <memory>
#include <string>

#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

class VolumeReplica : public EngineTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(EngineTest::SetUp());
    ASSERT_NO_FATAL_FAILURE(Create({.pages_per_pg = 8}));
    writer_ = OpenTestVolume(*cluster_);
    OpenOptions options;
    options.read_only = options.follow = true;
    options.commit_timeout = kPatience;
    options.zone = AzId("b");
    replica_ = OpenTestVolume(*cluster_, options);
    ASSERT_TRUE(writer_ != nullptr && replica_ != nullptr);
  }

  // Returns once the replica has applied it.
  Lsn Replicate(uint32_t page, const std::string& text) {
    const auto lsn = Put(*writer_, page, text);
    EXPECT_TRUE(lsn.ok()) << lsn.status();
    EXPECT_EQ(replica_->WaitDurable(lsn.value_or(Lsn()), kPatience), absl::OkStatus());
    return lsn.value_or(Lsn());
  }
  std::string Read(uint32_t page, Lsn at) {
    const auto read = replica_->ReadPage(PageNo(page), at);
    return read.ok() ? Text(*read, 3) : absl::StatusCodeToString(read.status().code());
  }

  std::shared_ptr<Volume> writer_;
  std::shared_ptr<Volume> replica_;
};

TEST_F(VolumeReplica, FollowsThroughGrowthFailoverAndBacktrack) {
  const Lsn first = Replicate(1, "one");
  const auto old_view = replica_->PinReadPoint();
  EXPECT_EQ(old_view->read_point(), first);
  EXPECT_EQ(Read(1, first), "one");
  EXPECT_EQ(UserErrorOf(Put(*replica_, 1, "bad").status()), UserError::kReadOnly);

  const uint64_t misses = replica_->Statistics().cache_misses;
  EXPECT_EQ(Read(1, Replicate(1, "two")), "two");
  const Lsn grown = Replicate(20, "far");
  writer_.reset();
  writer_ = OpenTestVolume(*cluster_);
  ASSERT_NE(writer_, nullptr);
  const Lsn undone = Replicate(1, "new");
  EXPECT_EQ(Read(1, undone), "new");
  // A starved replica may find its log gone, and jump.
  if (replica_->Status().following->jumps == 0) {
    EXPECT_EQ(replica_->Statistics().cache_misses, misses);
  }
  EXPECT_EQ(Read(20, undone), "far");

  const auto undone_view = replica_->PinReadPoint();
  ASSERT_TRUE(writer_->Backtrack(grown).ok());
  EXPECT_EQ(UserErrorOf(replica_->WaitDurable(undone.Next(), kPatience)), UserError::kRetry);
  EXPECT_EQ(replica_->vdl(), grown);
  EXPECT_EQ(Read(1, Replicate(2, "end")), "two");
  EXPECT_FALSE(replica_->IsDurable(undone));
  EXPECT_EQ(Read(1, undone_view->read_point()), "OUT_OF_RANGE");
  EXPECT_EQ(Read(1, old_view->read_point()), "one");

  EXPECT_TRUE(Eventually([&] { return replica_->Status().following->lag == Duration(); }));
  for (int node = 1; node <= 6; ++node) nodes_.Stop(node);
  EXPECT_TRUE(Eventually([&] { return replica_->Status().following->lag > Duration(); }));
}

// A replica sends no log. Its requests are counted as if they were.
TEST_F(VolumeReplica, AddsUnderFivePercentToWhatTheNodesReceive) {
  Replicate(0, "the replica has started");
  const uint64_t writer_before = writer_->Statistics().log_bytes_sent;
  const uint64_t replica_before = replica_->Statistics().log_bytes_sent;
  for (uint32_t i = 0; i < 100; ++i) Replicate(i % 8, std::string(2'000, static_cast<char>(i)));
  const uint64_t by_writer = writer_->Statistics().log_bytes_sent - writer_before;
  const uint64_t by_replica = replica_->Statistics().log_bytes_sent - replica_before;
  EXPECT_GT(by_replica, 0u);
  EXPECT_LT(by_replica * 20, by_writer);
  RecordProperty("replica_per_mille", static_cast<int>(by_replica * 1'000 / by_writer));
}

TEST_F(EngineTest, OnlyAReaderFollows) {
  Create();
  OpenOptions options;
  options.follow = true;
  EXPECT_TRUE(absl::IsInvalidArgument(cluster_->Open("main", options).status()));
  options.read_only = true;
  EXPECT_TRUE(cluster_->Open("main", options).ok());
}

}  // namespace
}  // namespace hexad::compute
