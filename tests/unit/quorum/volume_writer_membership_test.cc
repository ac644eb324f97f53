// The writer while a member is replaced (docs/internals/repair.md): n7 takes the place of n6.
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "quorum/sets/membership_change.h"
#include "quorum/writer/volume_writer.h"
#include "tests/model/writer_world.h"

namespace hexad::quorum {
namespace {

using model::BoxcarsTo;
using model::kAllNodes;
using model::Of;
using model::Sent;
using model::StateOf;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class WriterMembership : public ::testing::Test {
 protected:
  static constexpr int kLeaving = 5;
  using Effects = std::vector<WriterEffect>;

  WriterMembership() {
    world.nodes["n7"].segments.emplace(stable.pg, model::FakeSegment(Lsn(900)));
    for (auto& [name, node] : world.nodes) node.segments.at(stable.pg).Install(stable);
    world.BeginAll();
  }

  static Refused Refusal(const Membership& told, MembershipEpoch asked) {
    const Envelope from{model::kTimeline, told.pg, model::kEpoch, asked};
    return {from, RefusalReason::kStaleMembership, model::kEpoch, told.epoch, "", told};
  }
  // The node refuses a request of the writer's membership, and tells its own.
  Effects Tell(const std::string& node, const Membership& told) {
    if (told.epoch > Current().epoch) world.memberships[0] = told;
    return world.Step(NodeAnswered{NodeId(node), Refusal(told, Current().epoch)});
  }
  void Learn(const Membership& told) {
    Tell("n1", told);
    world.DeliverAll();
  }
  void Deliver(const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) world.Deliver(node);
  }
  template <class Request>
  static std::vector<std::string> To(const Effects& effects) {
    std::vector<std::string> nodes;
    for (const auto& sent : Sent<Request>(effects)) nodes.push_back(sent.first);
    return nodes;
  }
  const Membership& Current() const { return world.writer.manifest().pgs[0]; }
  bool IsAllDurable() const { return world.writer.vdl() == world.writer.last_issued(); }

  model::WriterWorld world;
  const Membership stable = model::MembershipOf(0);
  const Membership filling =
      *StartFilling(stable, kLeaving, {NodeId("n7"), AzId("c"), Incarnation(7)});
  const Membership dual = CountBoth(filling, kLeaving);
  const Membership handed_over = HandOver(dual, kLeaving);
};

TEST_F(WriterMembership, ARefusedCommitGoesOutAgainAtOnce) {
  for (const std::string& node : kAllNodes) world.SegmentAt(node).Install(filling);
  world.Touch({1});
  world.Handle("n1");
  const Effects effects = world.Hear("n1");
  ASSERT_THAT(Of<MembershipChanged>(effects), SizeIs(1));
  EXPECT_EQ(Of<MembershipChanged>(effects)[0].membership, filling);
  EXPECT_EQ(Current(), filling);
  EXPECT_EQ(To<Install>(effects), kAllNodes);
  EXPECT_EQ(BoxcarsTo(effects), kAllNodes);
  const Effects later = world.DeliverAll();
  EXPECT_THAT(Of<Send>(later), IsEmpty()) << "the other five refusals are echoes";
  EXPECT_THAT(Of<WriteQuorumChanged>(later), IsEmpty());
  EXPECT_TRUE(IsAllDurable()) << "no time has passed";
}

TEST_F(WriterMembership, AnyNodeTeachesIt) {
  Tell("n7", filling);
  EXPECT_EQ(Current(), filling) << "n7 was no member";
  world.Down("n2");
  Tell("n2", dual);
  EXPECT_EQ(Current(), dual) << "n2 is idle";
}

TEST_F(WriterMembership, AMembershipThatCannotBeIsNotAdopted) {
  Membership broken = filling;
  broken.write = 1;
  world.Step(NodeAnswered{NodeId("n1"), Refusal(broken, stable.epoch)});
  EXPECT_EQ(Current(), stable);
  EXPECT_FALSE(StateOf(world, 0).trusted);
}

TEST_F(WriterMembership, ABrakeDoesNotOutlastTheMembership) {
  world.SegmentAt("n2").RefuseWith(RefusalReason::kOverloaded);
  world.Touch({1});
  world.Deliver("n2");
  EXPECT_EQ(BoxcarsTo(Tell("n1", filling)), kAllNodes);
}

TEST_F(WriterMembership, AcksUnderTheMembershipBeforeCount) {
  world.Touch({1});
  Deliver({"n1", "n2", "n3"});
  world.Handle("n4");
  EXPECT_THAT(BoxcarsTo(Tell("n5", filling)), ElementsAre("n4", "n5", "n6"));
  world.Hear("n4");
  EXPECT_TRUE(IsAllDurable());
}

TEST_F(WriterMembership, WhileBothSetsCountACommitNeedsFourOfEach) {
  Learn(filling);
  Learn(dual);
  world.Touch({1});
  Deliver({"n1", "n2", "n3", "n6"});
  EXPECT_FALSE(IsAllDurable());
  Deliver({"n7"});
  EXPECT_TRUE(IsAllDurable());
}

TEST_F(WriterMembership, TheNewRuleMayMakeACommitDurable) {
  Learn(filling);
  Learn(dual);
  world.Touch({1});
  Deliver({"n1", "n2", "n3", "n7"});
  EXPECT_FALSE(IsAllDurable());
  EXPECT_THAT(Of<VdlMoved>(Tell("n1", handed_over)), SizeIs(1));
  EXPECT_TRUE(IsAllDurable());
  EXPECT_EQ(StateOf(world, kLeaving).node, NodeId("n7"));
  EXPECT_FALSE(StateOf(world, kLeaving).joining);
}

TEST_F(WriterMembership, AfterAnEpochThatItMissedItForgetsAllSclsButNotThePgcl) {
  world.Touch({1});
  world.DeliverAll();
  world.Touch({1});
  Deliver({"n1", "n2", "n3"});
  world.Handle("n4");
  const Effects effects = Tell("n5", TakeBack(filling, kLeaving));
  EXPECT_EQ(To<Install>(effects), kAllNodes);
  EXPECT_EQ(To<Begin>(effects), kAllNodes);
  EXPECT_EQ(StateOf(world, 0).scl, Lsn::None());
  EXPECT_EQ(world.writer.Describe()[0].pgcl, Lsn(1901));
  // A late answer about data that n1 may have let go of since.
  const Envelope before{model::kTimeline, stable.pg, model::kEpoch, stable.epoch};
  world.Step(NodeAnswered{NodeId("n1"), Begun{before, Lsn(1902)}});
  EXPECT_FALSE(StateOf(world, 0).begun);
  world.Deliver("n4");
  EXPECT_FALSE(IsAllDurable());
  world.DeliverAll();
  EXPECT_TRUE(IsAllDurable());
}

TEST_F(WriterMembership, AMemberThatIsBehindGetsInstallAndBeginOnceAndThenByTheTimer) {
  Learn(filling);
  const Effects first = Tell("n2", stable);
  EXPECT_THAT(To<Install>(first), ElementsAre("n2"));
  EXPECT_THAT(To<Begin>(first), ElementsAre("n2"));
  EXPECT_THAT(Of<Send>(Tell("n2", stable)), IsEmpty());
  model::LoseAll(world);
  EXPECT_THAT(To<Install>(world.Tick(WriterOptions().resend_after)), ElementsAre("n2"));
  world.DeliverAll();
  EXPECT_TRUE(StateOf(world, 1).begun);
}

TEST_F(WriterMembership, AMemberThatWasDownGetsTheMembershipWhenItIsBack) {
  world.Down("n2");
  Learn(filling);
  world.Up("n2");
  world.Deliver("n2");
  EXPECT_TRUE(StateOf(world, 1).begun);
}

TEST_F(WriterMembership, AJoiningDiskGetsNothingUntilItCountsAndNoLogUntilItIsWhole) {
  Learn(filling);
  EXPECT_THAT(Of<Send>(world.Up("n7")), IsEmpty());
  EXPECT_TRUE(StateOf(world, 6).joining);
  world.SegmentAt("n7").RefuseWith(RefusalReason::kFilling);
  Learn(dual);
  for (int i = 0; i < 20; ++i) {
    EXPECT_THAT(To<Begin>(world.Tick(Duration::Millis(100))), ElementsAre("n7"));
    world.DeliverAll();
  }
  EXPECT_TRUE(StateOf(world, 6).trusted);
  EXPECT_EQ(BoxcarsTo(world.Touch({1})), kAllNodes);
  world.SegmentAt("n7").RefuseWith(std::nullopt);
  world.Tick(Duration::Millis(100));
  world.Deliver("n7");
  EXPECT_EQ(StateOf(world, 6).scl, world.writer.last_issued());
}

TEST_F(WriterMembership, AnswersBelongToTheDiskThatIsConnected) {
  const Membership same_node =
      *StartFilling(stable, kLeaving, {NodeId("n6"), AzId("c"), Incarnation(8)});
  Learn(same_node);
  Learn(CountBoth(same_node, kLeaving));
  world.Touch({1});
  world.DeliverAll();
  EXPECT_EQ(StateOf(world, kLeaving).scl, Lsn(1901));
  EXPECT_FALSE(StateOf(world, 6).begun);

  world.nodes["n6"].incarnation = Incarnation(8);
  EXPECT_THAT(To<Begin>(world.Up("n6")), ElementsAre("n6"));
  world.Touch({1});
  Deliver({"n1", "n2", "n3", "n6"});
  EXPECT_EQ(StateOf(world, 6).scl, Lsn(1902));
  EXPECT_EQ(StateOf(world, kLeaving).scl, Lsn(1901));
  EXPECT_FALSE(IsAllDurable()) << "the old set has three";
  world.Down("n6");
  EXPECT_FALSE(StateOf(world, kLeaving).up || StateOf(world, 6).up);
}

TEST_F(WriterMembership, WithoutAWriteQuorumOtherDisksArePolled) {
  const Duration retry = WriterOptions().resend_after;
  const auto replace = [&](const std::string& node) {
    world.nodes[node].incarnation = Incarnation(8);
    world.Up(node);
  };
  replace("n1");
  replace("n2");
  EXPECT_THAT(To<Poll>(world.Tick(retry)), IsEmpty()) << "four members would tell";
  replace("n3");
  for (int i = 0; i < 2; ++i) {
    const Effects effects = world.Tick(retry);
    ASSERT_THAT(To<Poll>(effects), ElementsAre("n1", "n2", "n3"));
    EXPECT_TRUE(Sent<Poll>(effects)[0].second.brief);
  }
  Membership later = stable;
  later.epoch = MembershipEpoch(10);
  for (int i = 0; i < 3; ++i) later.members[i].incarnation = Incarnation(8);
  world.SegmentAt("n1").Install(later);
  model::LoseAll(world);
  Learn(later);
  EXPECT_TRUE(StateOf(world, 0).begun);
  EXPECT_THAT(To<Poll>(world.Tick(retry)), IsEmpty());
}

TEST_F(WriterMembership, AChangeOfTheManifestKeepsTheMembership) {
  world.Step(Retain{Lsn::None(), Retention{.window_ms = 5}});
  model::LoseAll(world);
  Tell("n1", filling);
  const auto retained = Of<Retained>(world.DeliverAll());
  ASSERT_THAT(retained, SizeIs(1));
  EXPECT_EQ(retained[0].manifest.pgs[0], filling);
  EXPECT_EQ(Current(), filling);
}

TEST_F(WriterMembership, ItIsFencedIfTheNewRuleNeedsMembersThatPromised) {
  Learn(filling);
  Learn(dual);
  for (const char* node : {"n1", "n2"}) world.SegmentAt(node).Promise(EpochId{9, 9});
  world.Touch({1});
  world.DeliverAll();
  EXPECT_FALSE(world.writer.fenced());
  Membership stricter = handed_over;
  stricter.write = 5;
  EXPECT_THAT(Of<Fenced>(Tell("n3", stricter)), SizeIs(1));
}

}  // namespace
}  // namespace hexad::quorum
