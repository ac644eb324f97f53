// Surveys and drops against real node cores, with nodes that hang and droppers that die.
#include "compute/repair/drops.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "compute/repair/catalog.h"
#include "compute/repair/repairer.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::compute {
namespace {

class DropsTest : public ::testing::Test {
 protected:
  static constexpr Duration kPatience = Duration::Seconds(5);

  // Volume "v<id>" has timeline and PG `id`.
  void Store(uint64_t id) {
    quorum::CreateSegment create{
        {TimelineId(id), PgId(id), {}, MembershipEpoch(1)}, {}, 4096, {}, 16};
    create.membership.pg = PgId(id);
    for (const auto& disk : nodes_->founders()) {
      create.membership.members.push_back({disk.node, disk.az, disk.incarnation});
    }
    for (int n = 1; n <= 6; ++n) nodes_->Create(n, create);
  }
  absl::Status TryToName(const std::string& name, uint64_t id) {
    v1::NameValue value;
    value.set_timeline(id);
    value.set_first_pg(id);
    const auto set = [&](const std::string&) { return value.SerializeAsString(); };
    return registers_.Change(NameKey(name), kPatience, set).status();
  }
  void Name(const std::string& name, uint64_t id) { ASSERT_TRUE(TryToName(name, id).ok()); }
  // The other nodes hang between the two rounds of the change's ballot.
  void AcceptOnlyAt(const std::set<int>& accepting, const std::function<absl::Status()>& change) {
    std::set<int> others = {1, 2, 3, 4, 5, 6};
    for (const int n : accepting) others.erase(n);
    nodes_->before_vote = [&](const NodeId&, const BallotAsk& ask) {
      if (ask.value.has_value()) nodes_->Hang(others);
    };
    EXPECT_TRUE(absl::IsUnavailable(change()));
    nodes_->before_vote = nullptr;
  }
  void Create(uint64_t id) {
    Store(id);
    Name("v" + std::to_string(id), id);
  }
  absl::Status Drop(uint64_t id) {
    return DropVolume(nodes_, TimelineId(id), {"v" + std::to_string(id), PgId(id)}, false);
  }
  size_t SegmentsAfterRepair() {
    nodes_->Hang({});
    Repairer repairer(nodes_);
    repairer.Turn();
    const RepairState state = repairer.Look();
    EXPECT_TRUE(state.AllIsWell());
    size_t segments = 0;
    for (const auto& [node, disk] : state.view.reports) segments += disk.segments.size();
    return segments;
  }

  std::shared_ptr<NodesInMemory> nodes_ = std::make_shared<NodesInMemory>();
  RegisterClient registers_{nodes_};
};

TEST_F(DropsTest, NodesThatReturnFinishEveryDropAlthoughTheNameWasReused) {
  for (uint64_t id = 1; id <= 12; ++id) Create(id);
  Store(99);
  nodes_->Hang({5, 6});
  for (uint64_t id = 1; id <= 12; ++id) ASSERT_EQ(Drop(id), absl::OkStatus());
  Name("v1", 99);
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, ADropSucceedsWhileAllNodesAreTooBusyToDelete) {
  Create(1);
  nodes_->before_order = [&](const NodeId&, const DiskOrder&) { nodes_->Hang({1, 2, 3, 4, 5, 6}); };
  EXPECT_EQ(Drop(1), absl::OkStatus());
  nodes_->before_order = nullptr;
  EXPECT_EQ(SegmentsAfterRepair(), 0U);
}

TEST_F(DropsTest, ADropThatDiesBeforeItFreesTheNameDeletesNothing) {
  Create(1);
  ASSERT_TRUE(RecordDrop(registers_, TimelineId(1), "v1", kPatience).ok());
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, AProtectedVolumeStays) {
  Create(1);
  const auto protect = [](VolumePolicy& policy) { policy.is_protected = true; };
  ASSERT_TRUE(ChangePolicy(registers_, "v1", TimelineId(1), protect).ok());
  EXPECT_TRUE(absl::IsPermissionDenied(DropVolume(nodes_, TimelineId(1), {"v1", PgId(1)}, true)));
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, AVolumeThatWasUsedAfterItExpiredStays) {
  Create(1);
  VolumePolicy expired;
  const auto use = [&](VolumePolicy& policy) {
    policy.expire_ms = 1;
    expired = policy;
    policy.NoteUse(1);
  };
  ASSERT_TRUE(ChangePolicy(registers_, "v1", TimelineId(1), use).ok());
  EXPECT_TRUE(absl::IsAborted(DropName(registers_, "v1", TimelineId(1), 7, expired)));
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, ATombstoneOnAMinorityDeletesNothing) {
  Create(1);
  nodes_->before_vote = [&](const NodeId&, const BallotAsk& ask) {
    if (ask.key == NameKey("v1") && ask.value.has_value()) nodes_->Hang({2, 3, 4, 5, 6});
  };
  EXPECT_TRUE(absl::IsUnavailable(Drop(1)));
  nodes_->before_vote = nullptr;
  nodes_->Hang({4, 5, 6});
  const RepairTurn turn = Repairer(nodes_).Turn();
  ASSERT_EQ(turn.state.health.dropped.size(), 1U) << "n1 shows the tombstone";
  nodes_->Hang({1});
  EXPECT_TRUE(absl::IsAborted(ConfirmDrop(registers_, TimelineId(1))));
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, ADropRecordOnAMinorityDeletesNothing) {
  Store(1);
  AcceptOnlyAt({1, 2}, [&] { return RecordDrop(registers_, TimelineId(1), "", kPatience); });
  nodes_->Hang({4, 5, 6});
  EXPECT_TRUE(absl::IsUnavailable(ConfirmDrop(registers_, TimelineId(1))));
  nodes_->Hang({1, 2});
  Name("v1", 1);
  EXPECT_EQ(registers_.Read(DropKey(TimelineId(1)), kPatience).value(), "")
      << "as its creator does";
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
}

TEST_F(DropsTest, ANameOnAMinorityIsNotConfirmed) {
  AcceptOnlyAt({1, 2}, [&] { return TryToName("v1", 1); });
  nodes_->Hang({4, 5, 6});
  EXPECT_NE(registers_.Peek(NameKey("v1"), kPatience).value(), "");
  EXPECT_TRUE(absl::IsUnavailable(ConfirmName(registers_, "v1", TimelineId(1))));
  nodes_->Hang({1, 2});
  Name("v1", 2);
  EXPECT_TRUE(absl::IsNotFound(ConfirmName(registers_, "v1", TimelineId(1))));
}

TEST_F(DropsTest, ANameOnThreeSeatsIsConfirmedAndStays) {
  AcceptOnlyAt({1, 2, 3}, [&] { return TryToName("v1", 1); });
  nodes_->Hang({4, 5, 6});
  EXPECT_EQ(ConfirmName(registers_, "v1", TimelineId(1)), absl::OkStatus());
  nodes_->Hang({1, 2});
  EXPECT_EQ(ConfirmName(registers_, "v1", TimelineId(1)), absl::OkStatus());
}

TEST_F(DropsTest, AnOrphanStaysUntilSomebodyDropsIt) {
  Store(1);
  EXPECT_EQ(SegmentsAfterRepair(), 6U);
  nodes_->Hang({6});
  const RepairState state = Repairer(nodes_).Look();
  EXPECT_EQ(DropOrphan(nodes_, state.view, state.health.orphans.at(0)), absl::OkStatus());
  EXPECT_EQ(SegmentsAfterRepair(), 0U);
}

TEST_F(DropsTest, AVolumeThatIsCreatedDuringASurveyHasNotVanished) {
  Name("lost", 99);
  uint64_t id = 0;
  nodes_->edit_report = [&](const quorum::DiskReport& disk) {
    if (disk.node == NodesInMemory::Name(6)) Create(++id);
  };
  EXPECT_THAT(Repairer(nodes_).Look().health.vanished, testing::ElementsAre("lost"));
}

}  // namespace
}  // namespace hexad::compute
