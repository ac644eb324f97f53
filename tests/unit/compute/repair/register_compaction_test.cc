// Compactions of the registers against real node cores: what goes, what stays, and what a disk that
// missed them cannot bring back.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "compute/repair/catalog.h"
#include "compute/repair/drops.h"
#include "compute/repair/repairer.h"
#include "proto/release.h"
#include "quorum/base/prng.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::compute {
namespace {

constexpr Duration kTimeout = Duration::Seconds(5);

class CompactedCluster {
 public:
  CompactedCluster() {
    nodes->edit_report = [this](quorum::DiskReport& report) { report.level = level; };
  }

  static std::string Name(uint64_t id) { return absl::StrCat("v", id); }
  absl::Status Register(uint64_t id) {
    v1::NameValue value;
    value.set_timeline(id);
    value.set_first_pg(id);
    const auto set = [&](const std::string&) { return value.SerializeAsString(); };
    return registers.Change(NameKey(Name(id)), kTimeout, set).status();
  }
  void Create(uint64_t id) {
    quorum::CreateSegment create{
        {TimelineId(id), PgId(id), {}, MembershipEpoch(1)}, {}, 4096, {}, 16};
    create.membership.pg = PgId(id);
    for (const auto& disk : nodes->founders())
      create.membership.members.push_back({disk.node, disk.az, disk.incarnation});
    for (int n = 1; n <= 6; ++n) nodes->Create(n, create);
    EXPECT_EQ(Register(id), absl::OkStatus());
  }
  void Drop(uint64_t id) {
    EXPECT_EQ(DropVolume(nodes, TimelineId(id), {Name(id), PgId(id)}, true), absl::OkStatus());
  }
  // These clones never reach a segment.
  void Churn(uint64_t first, uint64_t count) {
    for (uint64_t id = first; id < first + count; ++id) {
      EXPECT_EQ(Register(id), absl::OkStatus());
      EXPECT_EQ(DropName(registers, Name(id), TimelineId(id), id), absl::OkStatus());
    }
  }
  void Pass(int minutes) {
    for (int turn = 0; turn < 2 * minutes; ++turn) {
      repairer.Turn();
      nodes->NewEvent()->WaitUntil(nodes->Now() + Duration::Seconds(30));
    }
  }
  size_t Stored(int n, const std::string& prefix = "") {
    return registers.List({NodesInMemory::Name(n)}, prefix, kTimeout).registers.size();
  }
  bool Exists(uint64_t id) {
    return ReadCatalog(registers, {}, kTimeout).value().named.contains(TimelineId(id));
  }

  uint32_t level = proto::kRegisterCompactionLevel;
  std::shared_ptr<NodesInMemory> nodes = std::make_shared<NodesInMemory>();
  RegisterClient registers{nodes};
  Repairer repairer{nodes, {.repair_after = Duration::Seconds(1'000'000)}};
};

class CompactionTest : public testing::Test, protected CompactedCluster {};

TEST_F(CompactionTest, OnlyTheRegistersInUseStay) {
  Create(1);
  Churn(100, 300);
  EXPECT_EQ(Stored(1), 601U);
  Pass(4);
  for (int n = 1; n <= 6; ++n) EXPECT_EQ(Stored(n), 2U) << "v1, and the number of the floor";
  EXPECT_TRUE(Exists(1));
}

TEST_F(CompactionTest, WaitsForItsLevel) {
  --level;
  Churn(100, 20);
  Pass(10);
  EXPECT_EQ(Stored(1), 40U);
}

TEST_F(CompactionTest, AZoneThatReturnsBringsNoVolumeBackAndDeletesItsCopies) {
  Create(1);
  Create(2);
  nodes->Hang({5, 6});
  Drop(1);
  Churn(100, 300);
  Pass(4);
  EXPECT_EQ(Stored(1, kNamePrefix), 1U);
  EXPECT_EQ(Stored(1, kDropPrefix), 301U) << "the absent nodes may have any of them";

  nodes->Hang({1, 2, 3});
  EXPECT_FALSE(Exists(1));
  EXPECT_EQ(registers.Read(NameKey("v1"), kTimeout).value(), "");
  nodes->Hang({1, 2});
  EXPECT_EQ(registers.Decide(NameKey("v1"), kTimeout).value(), "");
  nodes->Hang({});
  Pass(5);
  EXPECT_EQ(repairer.Look().view.reports.at(NodeId("n6")).segments.size(), 1U);
  EXPECT_EQ(Stored(6), 2U);
  EXPECT_TRUE(Exists(2));
}

TEST_F(CompactionTest, NewDisksLearnWhatWasForgotten) {
  ASSERT_EQ(Register(1), absl::OkStatus());
  nodes->Hang({5, 6});
  ASSERT_EQ(DropName(registers, "v1", TimelineId(1), 7), absl::OkStatus());
  Churn(100, 20);
  Pass(4);
  nodes->Hang({});
  --level;  // no further compaction tells them
  for (const int n : {3, 4}) {
    nodes->Swap(n, nullptr);
    Pass(2);
  }
  nodes->Hang({1, 2});
  EXPECT_EQ(registers.Decide(NameKey("v1"), kTimeout).value(), "");
}

TEST_F(CompactionTest, AReadThatOverlapsACompactionFindsALiveName) {
  ASSERT_EQ(Register(1), absl::OkStatus());
  Churn(100, 20);
  nodes->Hang({4, 5, 6});
  bool compacted = false;
  nodes->before_read = [&](const NodeId& node) {
    if (node != NodeId("n3") || std::exchange(compacted, true)) return;
    // n3 misses the new ballots, and is told to forget.
    nodes->before_vote = [&](const NodeId&, const BallotAsk&) { nodes->Hang({3}); };
    nodes->before_order = [&](const NodeId&, const DiskOrder&) { nodes->Hang({}); };
    for (int turn = 0; turn < 8; ++turn) {
      nodes->Hang({});
      repairer.Turn();
      nodes->NewEvent()->WaitUntil(nodes->Now() + Duration::Seconds(30));
    }
    nodes->before_vote = nullptr;
    EXPECT_EQ(Stored(3), 0U);
    nodes->Hang({4, 5, 6});
  };
  EXPECT_NE(registers.Peek(NameKey("v1"), Duration::Seconds(3'600)).value(), "");
}

TEST_F(CompactionTest, AnAdmissionRepeatsNoSettledBallot) {
  Churn(100, 50);
  int ballots = 0;
  nodes->before_vote = [&](const NodeId&, const BallotAsk& ask) {
    ballots += ask.key.starts_with(kNamePrefix) || ask.key.starts_with(kDropPrefix) ? 1 : 0;
  };
  nodes->Swap(6, nullptr);
  for (int turn = 0; turn < 4; ++turn) repairer.Turn();
  EXPECT_TRUE(repairer.Look().health.nodes.at(NodeId("n6")).votes);
  EXPECT_EQ(ballots, 0);
}

// The checker: whatever nodes hang or lose their disks between the steps of compactions, every read
// quorum and every ballot shows the volumes that were created and not dropped.
TEST(CompactionProperty, ADroppedVolumeNeverComesBackAndALiveOneStays) {
  size_t forgotten = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Prng prng(seed);
    CompactedCluster cluster;
    Repairer repairer(cluster.nodes, {.repair_after = Duration::Seconds(1'000'000),
                                      .compaction = {Duration::Seconds(10), /*min_garbage=*/1}});
    const auto hang = [&](size_t count) {
      std::set<int> nodes;
      while (nodes.size() < count) nodes.insert(static_cast<int>(1 + prng.Below(6)));
      cluster.nodes->Hang(nodes);
    };
    std::set<uint64_t> live;
    for (uint64_t id = 1; id <= 24; ++id) {
      hang(2);
      ASSERT_EQ(cluster.Register(id), absl::OkStatus());
      live.insert(id);
      const uint64_t victim = 1 + prng.Below(id);
      hang(2);
      if (live.erase(victim) > 0) {
        ASSERT_EQ(DropName(cluster.registers, cluster.Name(victim), TimelineId(victim), id),
                  absl::OkStatus());
      }
      hang(prng.Below(3));
      repairer.Turn();
      cluster.nodes->NewEvent()->WaitUntil(cluster.nodes->Now() + Duration::Seconds(10));
      if (prng.OneIn(8)) {
        cluster.nodes->Hang({});
        cluster.nodes->Swap(static_cast<int>(1 + prng.Below(6)), nullptr);
        for (int turn = 0; turn < 3; ++turn) repairer.Turn();
      }
      hang(3);
      std::set<uint64_t> listed;
      const Catalog catalog = ReadCatalog(cluster.registers, {}, kTimeout).value();
      for (const auto& [timeline, named] : catalog.named) listed.insert(timeline.value());
      ASSERT_EQ(listed, live);
      hang(2);
      const uint64_t asked = 1 + prng.Below(id);
      const std::string value =
          cluster.registers.Decide(NameKey(cluster.Name(asked)), kTimeout).value();
      ASSERT_EQ(IsFreeName(value, ParseName("", value).value()), !live.contains(asked));
      forgotten += value.empty() ? 1 : 0;
    }
  }
  EXPECT_GT(forgotten, 20U);
}

}  // namespace
}  // namespace hexad::compute
