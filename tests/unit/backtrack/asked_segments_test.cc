// Who can be asked, who is asked when, and which answers make a quorum: four segments of one PG, of
// which three are a write quorum and two a read quorum.
#include "backtrack/asked_segments.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "quorum/sets/membership_change.h"

namespace hexad::backtrack {
namespace {

using quorum::MemberSet;
using testing::ElementsAre;
using testing::IsEmpty;

struct Answer : AskedMember {
  bool has_answered = false;
};
struct Pg : AskedPg<Answer> {};

NodeId N(int i) { return NodeId("n" + std::to_string(i)); }

quorum::Membership FourMembers(uint64_t pg) {
  quorum::Membership membership;
  membership.pg = PgId(pg);
  membership.write = 3;
  for (int i = 1; i <= 4; ++i) {
    membership.members.push_back({N(i), AzId("a"), Incarnation(static_cast<uint64_t>(i))});
  }
  return membership;
}

// Epoch 2: a disk of `node` fills for n4.
quorum::Membership Filling(uint64_t pg = 1, int node = 5) {
  return *StartFilling(FourMembers(pg), 3, {N(node), AzId("a"), Incarnation(5)});
}

bool HasAnswered(const Answer& member) { return member.has_answered; }
bool Any(const Pg& /*pg*/) { return true; }

class Asked : public ::testing::Test {
 protected:
  static AskingRules Rules(bool only_who_is_up) {
    return {only_who_is_up, Duration::Millis(400), Duration::Millis(30)};
  }

  void Up(int node) { pgs.NodeUp({N(node), Incarnation(static_cast<uint64_t>(node))}); }
  // The nodes that are asked now.
  std::vector<std::string> Ask() {
    std::vector<quorum::Send> out;
    pgs.Ask(
        now, out, [](const Pg&, const Answer& member) { return member.has_answered; },
        [](const Pg&, const Answer&) {
          return std::optional<quorum::SegmentRequest>(quorum::Seal{});
        });
    std::vector<std::string> nodes;
    nodes.reserve(out.size());
    for (const quorum::Send& send : out) nodes.push_back(send.node.value());
    return nodes;
  }
  static quorum::Envelope Under(uint32_t membership_epoch) {
    return {TimelineId(1), PgId(1), EpochId(), MembershipEpoch(membership_epoch)};
  }
  static quorum::Refused Refusal(const quorum::Membership& told, uint32_t asked) {
    quorum::Envelope from = Under(asked);
    from.pg = told.pg;
    return {from, quorum::RefusalReason::kStaleMembership, EpochId(), told.epoch, "", told};
  }
  std::vector<std::string> PollStrangers() {
    std::vector<quorum::Send> out;
    pgs.PollStrangers(TimelineId(1), now, out);
    std::vector<std::string> nodes;
    for (const quorum::Send& send : out) {
      EXPECT_TRUE(std::get<quorum::Poll>(send.request).brief);
      nodes.push_back(send.node.value());
    }
    return nodes;
  }
  void Refuse(int node, const quorum::Refused& refused) {
    pgs.Answered({N(node), refused}, [](Pg&, int, const auto&) {});
  }
  void Hear(int node, uint32_t membership_epoch = 1) {
    quorum::Promised promised;
    promised.from = Under(membership_epoch);
    pgs.Answered({N(node), promised}, [](Pg& pg, int member, const auto&) {
      pg.members[member].waiting = false;
      pg.members[member].has_answered = true;
    });
  }

  AskedSegments<Pg> pgs{Rules(true)};
  Instant now = Instant() + Duration::Seconds(1);
};

TEST_F(Asked, EachIsAskedOnceAndAgainWhenItCameBack) {
  pgs.StartWith(FourMembers(1));
  EXPECT_THAT(Ask(), IsEmpty());
  Up(1);
  Up(2);
  EXPECT_THAT(Ask(), ElementsAre("n1", "n2"));
  EXPECT_THAT(Ask(), IsEmpty());
  Hear(1);
  EXPECT_THAT(Ask(), IsEmpty());
  Up(1);
  Up(2);
  EXPECT_THAT(Ask(), ElementsAre("n2")) << "n1 has answered";
}

TEST_F(Asked, AnotherDiskIsNeitherAskedNorHeard) {
  pgs.StartWith(FourMembers(1));
  pgs.NodeUp({N(1), Incarnation(7)});
  EXPECT_THAT(Ask(), IsEmpty());
  Hear(1);
  EXPECT_FALSE(pgs[0].members[0].has_answered);
}

TEST_F(Asked, TheRestHasTheGraceOnceAReadQuorumHasAnswered) {
  pgs.StartWith(FourMembers(1));
  for (const int node : {1, 2, 3}) Up(node);
  Ask();
  Hear(1);
  EXPECT_FALSE(pgs.ReadQuorums(HasAnswered, now)) << "any two meet every three";
  Hear(2);
  EXPECT_FALSE(pgs.ReadQuorums(HasAnswered, now)) << "n3 may still answer";
  EXPECT_EQ(pgs.NextDeadline(), now + Duration::Millis(30));
  EXPECT_TRUE(pgs.ReadQuorums(HasAnswered, now + Duration::Millis(30)));
  EXPECT_FALSE(pgs.WriteQuorums(HasAnswered));
  Hear(3);
  EXPECT_TRUE(pgs.ReadQuorums(HasAnswered, now)) << "everybody who is up has answered";
  EXPECT_TRUE(pgs.WriteQuorums(HasAnswered));
}

TEST_F(Asked, AnAnswerCountsWhileItsNodeIsDownOnlyIfTheRulesSaySo) {
  for (const bool only_who_is_up : {true, false}) {
    pgs = AskedSegments<Pg>(Rules(only_who_is_up));
    pgs.StartWith(FourMembers(1));
    for (const int node : {1, 2}) {
      Up(node);
      Hear(node);
    }
    EXPECT_TRUE(pgs.ReadQuorums(HasAnswered, now));
    pgs.NodeDown(N(2));
    EXPECT_EQ(pgs.ReadQuorums(HasAnswered, now), !only_who_is_up);
    EXPECT_EQ(pgs.Those(pgs[0], HasAnswered), MemberSet(only_who_is_up ? 0b01 : 0b11));
  }
}

TEST_F(Asked, APgThatIsAddedNeedsItsOwnQuorum) {
  pgs.StartWith(FourMembers(1));
  for (const int node : {1, 2}) {
    Up(node);
    Hear(node);
  }
  EXPECT_TRUE(pgs.ReadQuorums(HasAnswered, now));
  EXPECT_FALSE(pgs.Grow({FourMembers(1)}));
  EXPECT_TRUE(pgs.Grow({FourMembers(1), FourMembers(2)}));
  EXPECT_FALSE(pgs.ReadQuorums(HasAnswered, now));
  EXPECT_THAT(Ask(), ElementsAre("n1", "n2")) << "about the second PG";
}

TEST_F(Asked, ADescriptionSaysWhoAnsweredAndWhoCannot) {
  pgs.StartWith(FourMembers(1));
  for (const int node : {1, 2}) Up(node);
  Hear(2);
  EXPECT_EQ(pgs.Describe(/*writing=*/false, HasAnswered, Any),
            ": PG 0: 1 of 2 answers (n2), down or another disk: n3 n4");
  EXPECT_EQ(pgs.Describe(/*writing=*/true, HasAnswered, Any),
            ": PG 0: 1 of 3 answers (n2), down or another disk: n3 n4");
}

TEST_F(Asked, ADescriptionOfAWideVolumeNamesOnlyThePgsThatLagMost) {
  std::vector<quorum::Membership> all;
  all.reserve(200);
  for (uint64_t pg = 1; pg <= 200; ++pg) all.push_back(FourMembers(pg));
  pgs.StartWith(all.front());
  ASSERT_TRUE(pgs.Grow(all));
  for (const int node : {1, 2, 3, 4}) Up(node);
  Hear(2);
  EXPECT_EQ(pgs.Describe(/*writing=*/true, HasAnswered, Any),
            ": PG 1: 0 of 3 answers; PG 2: 0 of 3 answers; PG 3: 0 of 3 answers; and 197 more");
}

// --- memberships

TEST_F(Asked, ANewerMembershipVoidsTheAnswersUnderTheOneBefore) {
  pgs.StartWith(FourMembers(1));
  for (const int node : {1, 2, 5}) Up(node);
  Hear(1);
  EXPECT_TRUE(pgs.Learn(Refusal(Filling(), 1)));
  EXPECT_FALSE(pgs.Learn(Refusal(Filling(), 1)));
  EXPECT_FALSE(pgs.Learn(Refusal(FourMembers(1), 2)));
  Hear(2);
  EXPECT_THAT(Ask(), ElementsAre("n1", "n2")) << "n5 does not count";
  Hear(2, 2);
  EXPECT_EQ(pgs.Describe(/*writing=*/false, HasAnswered, Any),
            ": PG 0: 1 of 2 answers (n2), down or another disk: n3 n4");
}

TEST_F(Asked, TheNewestMembershipIsRememberedAlsoOfAPgThatIsNotListed) {
  pgs.StartWith(FourMembers(1));
  pgs.Learn(Refusal(Filling(1), 1));
  EXPECT_FALSE(pgs.Learn(Refusal(Filling(2), 1)));
  pgs.StartWith(FourMembers(1));
  EXPECT_TRUE(pgs.AreFirstOf({FourMembers(1), FourMembers(2)}));
  EXPECT_FALSE(pgs.AreFirstOf({FourMembers(2)}));
  pgs.Grow({FourMembers(1), FourMembers(2)});
  EXPECT_EQ(pgs[0].membership, Filling(1));
  EXPECT_EQ(pgs[1].membership, Filling(2));
  const quorum::Membership dual = CountBoth(Filling(2), 3);
  EXPECT_TRUE(pgs.Grow({FourMembers(1), dual})) << "a manifest may tell it, too";
  EXPECT_EQ(pgs[1].membership, dual);
}

TEST_F(Asked, AMemberThatIsBehindIsAskedAgainAtOnceButOnlyOnce) {
  pgs.StartWith(Filling());
  Up(1);
  Ask();
  Refuse(1, Refusal(FourMembers(1), 2));
  EXPECT_THAT(Ask(), ElementsAre("n1", "n1")) << "Install, and the question";
  Refuse(1, Refusal(FourMembers(1), 2));
  EXPECT_THAT(Ask(), IsEmpty());
}

TEST_F(Asked, AnAnswerBelongsToTheDiskThatIsConnected) {
  pgs.StartWith(CountBoth(Filling(1, 4), 3));
  Up(4);
  Hear(4, 3);
  EXPECT_EQ(pgs.Those(pgs[0], HasAnswered), MemberSet(0b01000));
  pgs.NodeUp({N(4), Incarnation(5)});
  EXPECT_THAT(Ask(), ElementsAre("n4"));
  Hear(4, 3);
  EXPECT_EQ(pgs.Those(pgs[0], HasAnswered), MemberSet(0b10000));
}

TEST_F(Asked, NobodyWaitsForADiskThatFills) {
  pgs.StartWith(CountBoth(Filling(), 3));
  for (const int node : {1, 2, 5}) Up(node);
  Hear(1, 3);
  Hear(2, 3);
  EXPECT_FALSE(pgs.ReadQuorums(HasAnswered, now));
  Refuse(5, {Under(3), quorum::RefusalReason::kFilling, EpochId(), MembershipEpoch(3), ""});
  EXPECT_TRUE(pgs.ReadQuorums(HasAnswered, now));
}

TEST_F(Asked, StrangersArePolledWhileTheMembersAreNoWriteQuorum) {
  pgs.StartWith(FourMembers(1));
  for (const int node : {1, 2, 9}) Up(node);
  pgs.NodeUp({N(4), Incarnation(5)});
  EXPECT_THAT(PollStrangers(), IsEmpty()) << "n3 may just be connecting";
  for (const int wait_ms : {30, 400}) {
    now = now + Duration::Millis(wait_ms);
    EXPECT_EQ(pgs.NextDeadline(), now);
    EXPECT_THAT(PollStrangers(), ElementsAre("n4", "n9"));
    EXPECT_THAT(PollStrangers(), IsEmpty());
  }
  Up(3);
  EXPECT_THAT(PollStrangers(), IsEmpty());
  EXPECT_EQ(pgs.NextDeadline(), Instant::Never());
}

}  // namespace
}  // namespace hexad::backtrack
