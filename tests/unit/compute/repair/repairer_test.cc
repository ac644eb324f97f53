// Registers, their healing, and the repairer, against the acceptors of real node cores.
#include "compute/repair/repairer.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "compute/repair/repair_registers.h"
#include "proto/repair_codec.h"
#include "quorum/sets/membership_change.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::compute {
namespace {

constexpr Duration kTimeout = Duration::Seconds(5);
NodeId N(int n) { return NodesInMemory::Name(n); }

class RepairerTest : public ::testing::Test {
 protected:
  absl::Status Set(const std::string& key, const std::string& value) {
    return registers_.Change(key, kTimeout, [&](const std::string&) { return value; }).status();
  }
  std::string Get(const std::string& key) {
    return registers_.Peek(key, kTimeout).value_or("(unavailable)");
  }
  // By a new process.
  void Settle() {
    Repairer repairer(nodes_);
    for (int turn = 0; turn < 5; ++turn) {
      if (repairer.Turn().state.AllIsWell()) return;
    }
    FAIL() << "the repair does not end";
  }
  NodesInMemory::Disk WipeAndHeal(int n) {
    NodesInMemory::Disk old = nodes_->Swap(n, nullptr);
    Settle();
    return old;
  }
  // The reports show a PG on the founders' first disks.
  quorum::Membership PretendPg() {
    quorum::Membership pg;
    pg.pg = PgId(1);
    for (const auto& founder : nodes_->founders()) {
      pg.members.push_back({founder.node, founder.az, founder.incarnation});
    }
    nodes_->edit_report = [pg](quorum::DiskReport& disk) {
      if (!pg.IndexOf(disk.node, disk.incarnation).has_value() || !disk.segments.empty()) return;
      disk.segments.push_back({pg, {4096, PageNo(0), 16}, 1, std::nullopt, 0});
    };
    return pg;
  }

  std::shared_ptr<NodesInMemory> nodes_ = std::make_shared<NodesInMemory>();
  RegisterClient registers_{nodes_};
};

TEST_F(RepairerTest, NamesSurviveTheWipingOfEveryFounder) {
  std::map<std::string, std::string> names;
  nodes_->Hang({5, 6});
  for (int i = 0; i < 10; ++i) {
    const std::string key = "name/" + std::to_string(i);
    ASSERT_TRUE(Set(key, names[key] = "volume " + std::to_string(i)).ok());
  }
  nodes_->Hang({});
  for (int n = 1; n <= 6; ++n) WipeAndHeal(n);
  for (const std::set<int>& hanging : {std::set{1, 2, 3}, std::set{4, 5, 6}}) {
    nodes_->Hang(hanging);
    EXPECT_EQ(registers_.ReadAll("name/", kTimeout).value(), names);
  }
}

TEST_F(RepairerTest, AJoinedDiskDoesNotVoteBeforeItIsHealed) {
  ASSERT_TRUE(Set("k", "v").ok());
  nodes_->Swap(1, nullptr);
  nodes_->Hang({5, 6});
  Repairer repairer(nodes_);
  repairer.Turn();
  EXPECT_EQ(repairer.Turn().state.plan.waits.at(0).reason, RepairWait::Reason::kNoVoters);
  EXPECT_TRUE(absl::IsUnavailable(Set("k", "w")));
  EXPECT_EQ(Get("k"), "v");
}

TEST_F(RepairerTest, AProposerThatSleptOverwritesNothing) {
  bool slept = false;
  nodes_->before_vote = [&](const NodeId& node, const BallotAsk&) {
    if (node != N(3) || std::exchange(slept, true)) return;
    // Only n1 and n2 have promised, so no healing finds the key.
    for (const int n : {1, 2}) WipeAndHeal(n);
    nodes_->Hang({3, 4});
    ASSERT_TRUE(Set("k", "first").ok());
    nodes_->Hang({5, 6});
  };
  const auto value = registers_.Change(
      "k", kTimeout, [](const std::string& now) { return now.empty() ? "sleeper" : now; });
  EXPECT_TRUE(slept);
  EXPECT_EQ(value.value(), "first");
}

// n1's old disk and n5 and n6 hold "old"; "new" is decided.
class ReturnedDiskTest : public RepairerTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Set("k", "old").ok());
    NodesInMemory::Disk old = WipeAndHeal(1);
    nodes_->Hang({5, 6});
    ASSERT_TRUE(Set("k", "new").ok());
    nodes_->Swap(1, std::move(old));
    nodes_->Hang({});
  }
  void ExpectThatN1CountsNowhere() {
    nodes_->Hang({2, 3, 4});
    EXPECT_EQ(Get("k"), "(unavailable)");
    EXPECT_TRUE(absl::IsUnavailable(registers_.ReadAll("k", kTimeout).status()));
    nodes_->Hang({2, 3});
    EXPECT_TRUE(absl::IsUnavailable(Set("other", "v")));
    nodes_->Hang({});
  }
};

TEST_F(ReturnedDiskTest, ItCountsOnlyAfterItsOwnHealing) {
  ExpectThatN1CountsNowhere();
  Settle();
  nodes_->Hang({2, 3, 4});
  EXPECT_EQ(Get("k"), "new");
}

TEST_F(ReturnedDiskTest, AHealingThatDiedGivesNoVoteAndIsFinishedUnderItsNumber) {
  nodes_->before_vote = [&](const NodeId&, const BallotAsk& ask) {
    if (ask.key == "k") nodes_->Hang({1, 2, 3, 4, 5, 6});
  };
  EXPECT_TRUE(absl::IsUnavailable(Repairer(nodes_).Turn().taken.at(0).status));
  nodes_->before_vote = nullptr;
  ExpectThatN1CountsNowhere();
  Settle();
  EXPECT_EQ(Get(kHealingKey), "2");
  nodes_->Hang({2, 3, 4});
  EXPECT_EQ(Get("k"), "new");
}

TEST_F(RepairerTest, AHealingNeedsFourFloors) {
  nodes_->Swap(1, nullptr);
  Repairer repairer(nodes_);
  repairer.Turn();
  nodes_->before_order = [&](const NodeId&, const DiskOrder&) { nodes_->Hang({5, 6}); };
  const absl::Status healed = repairer.Turn().taken.at(0).status;
  EXPECT_EQ(healed.message(),
            "3 voters promised the floor of healing 1, and 4 must; n5: no answer in time");
}

TEST_F(RepairerTest, AMembershipThatADeadDeciderLeftIsInstalledInstead) {
  const quorum::Membership first = PretendPg();
  const auto left = quorum::StartFilling(first, 0, {N(7), AzId("a"), Incarnation(70)}).value();
  ASSERT_TRUE(Set(MembersKey(first.pg), proto::EncodeMembership(left)).ok());
  nodes_->Swap(6, nullptr);
  Repairer repairer(nodes_);
  repairer.Turn();
  EXPECT_TRUE(absl::IsAborted(repairer.Turn().taken.at(0).status));
  nodes_->edit_report = nullptr;
  EXPECT_EQ(repairer.Look().view.reports.at(N(2)).segments.at(0).membership, left);
  EXPECT_EQ(Get(MembersKey(first.pg)), proto::EncodeMembership(left));
}

TEST_F(RepairerTest, ARegisterThatCannotBeReachedDoesNotHoldUpTheNextPg) {
  const quorum::Membership first = PretendPg();
  nodes_->edit_report = [with_first = nodes_->edit_report](quorum::DiskReport& disk) {
    with_first(disk);
    if (disk.segments.size() != 1) return;
    disk.segments.push_back(disk.segments.front());
    disk.segments.back().membership.pg = PgId(2);
  };
  nodes_->Swap(6, nullptr);
  nodes_->unreachable_key = MembersKey(first.pg);
  Repairer repairer(nodes_);
  for (int turn = 0; turn < 4; ++turn) repairer.Turn();
  EXPECT_EQ(Get(MembersKey(first.pg)), "");
  EXPECT_TRUE(proto::DecodeMembership(Get(MembersKey(PgId(2)))).ok());
}

TEST_F(RepairerTest, LookingAndSupposingChangeNothing) {
  PretendPg();
  Repairer repairer(nodes_);
  const RepairState drained = repairer.Suppose(repairer.Look().view, {{N(6), {.drained = true}}});
  EXPECT_EQ(drained.plan.waits.at(0).reason, RepairWait::Reason::kNoDisk);
  nodes_->Swap(6, nullptr);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(repairer.Look().health.nodes.at(N(6)).state, NodeState::kFresh);
  EXPECT_TRUE(registers_.ReadAll("", kTimeout).value().empty());
}

TEST_F(RepairerTest, OrdersAreStoredAndFinishedOnesRemoved) {
  Repairer repairer(nodes_);
  const auto store = [&](const NodeOrders& orders) {
    return repairer.ChangeOrders([&](NodeOrders& now) {
      now = orders;
      return absl::OkStatus();
    });
  };
  const NodeOrder held{.held_until = CommitTime(Duration::Seconds(3600).micros())};
  ASSERT_TRUE(store({{N(1), held}, {N(2), {.replaced = Incarnation(2), .by = N(7)}}}).ok());
  EXPECT_EQ(Repairer(nodes_).Look().health.nodes.at(N(2)).order.by, N(7));
  Settle();
  const NodeOrder for_ever{.held_until = CommitTime(held.held_until.value() * 25)};
  EXPECT_TRUE(absl::IsInvalidArgument(store({{N(1), for_ever}}).status()));
  EXPECT_EQ(ReadOrders(registers_, kTimeout).value(), (NodeOrders{{N(1), held}}));
}

TEST_F(RepairerTest, ANodeThatHangsDelaysOneTurnOnly) {
  Repairer repairer(nodes_);
  nodes_->Hang({3});
  repairer.Turn();
  const Instant before = nodes_->Now();
  EXPECT_EQ(repairer.Turn().pause, Duration::Seconds(2));
  EXPECT_LT(nodes_->Now() - before, Duration::Millis(50));
  nodes_->Hang({});
  nodes_->Swap(3, nullptr);
  EXPECT_EQ(repairer.Turn().pause, Duration::Millis(20));
}

}  // namespace
}  // namespace hexad::compute
