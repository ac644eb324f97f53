// The steps of a membership: every pair of neighbouring rules overlaps, and no other shape passes.
#include "quorum/sets/membership_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "quorum/sets/register.h"

namespace hexad::quorum {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Member Disk(int node, uint64_t incarnation = 1) {
  return {NodeId("n" + std::to_string(node)), AzId("a"), Incarnation(incarnation)};
}

Membership Stable(int copies = 6, uint32_t write = 4) {
  Membership pg{PgId(7), MembershipEpoch(1), write, {}};
  for (int i = 1; i <= copies; ++i) pg.members.push_back(Disk(i));
  return pg;
}

// Every step that leads on from `pg`. Each joining disk is a new one.
std::vector<Membership> StepsFrom(const Membership& pg) {
  const Member fresh = Disk(100 + static_cast<int>(pg.epoch.value()));
  std::vector<Membership> next;
  for (int place = 0; place < static_cast<int>(pg.copies()); ++place) {
    const Replacement* change = pg.Leaving(place);
    if (change == nullptr) {
      if (pg.replacing.size() < kMaxReplacements) next.push_back(*StartFilling(pg, place, fresh));
      continue;
    }
    next.push_back(*Redirect(pg, place, fresh));
    next.push_back(TakeBack(pg, place));
    next.push_back(change->both ? HandOver(pg, place) : CountBoth(pg, place));
  }
  return next;
}

// The same rule over the members' places in `disks`: any of its least quorums.
QuorumExpr ByDisk(const QuorumExpr& rule, const Membership& pg, const std::vector<Member>& disks) {
  const int size = static_cast<int>(pg.members.size());
  std::vector<QuorumExpr> quorums;
  for (uint32_t bits = 0; bits < (1u << size); ++bits) {
    const MemberSet set(bits);
    bool is_least = rule.SatisfiedBy(set);
    MemberSet renumbered;
    for (int i = 0; i < size && is_least; ++i) {
      if (!set.Has(i)) continue;
      is_least = !rule.SatisfiedBy(set - MemberSet(1u << i));
      renumbered.Add(static_cast<int>(std::ranges::find(disks, pg.members[i]) - disks.begin()));
    }
    if (is_least) quorums.push_back(QuorumExpr::KOf(renumbered.size(), renumbered));
  }
  return QuorumExpr::Or(std::move(quorums));
}

// Write and write, earlier write and later read, earlier read and later write.
absl::Status ProveNeighbours(const Membership& before, const Membership& after) {
  std::vector<Member> disks = before.members;
  for (const Member& member : after.members) {
    if (std::ranges::count(disks, member) == 0) disks.push_back(member);
  }
  const auto rules = [&](const Membership& pg) {
    return QuorumSet{ByDisk(pg.Quorums().write, pg, disks), ByDisk(pg.Quorums().read, pg, disks)};
  };
  const QuorumSet earlier = rules(before);
  const QuorumSet later = rules(after);
  const absl::Status forward = ProveOverlap(earlier, later);
  return forward.ok() ? ProveOverlap(later, earlier) : forward;
}

// A rule depends on nothing else.
std::string ShapeOf(const Membership& pg) {
  std::string shape;
  for (const Replacement& change : pg.replacing) {
    shape += std::to_string(change.leaving) + (change.both ? "d" : "f");
  }
  return shape;
}

TEST(MembershipChange, TheQuorumsOfAllNeighboursMeet) {
  for (const auto& [copies, write] : std::map<int, uint32_t>{{1, 1}, {3, 2}, {6, 4}}) {
    std::vector<Membership> open = {Stable(copies, write)};
    std::set<std::string> shapes = {""};
    while (!open.empty()) {
      const Membership pg = open.back();
      open.pop_back();
      for (const Membership& next : StepsFrom(pg)) {
        SCOPED_TRACE(ShapeOf(pg) + " to " + ShapeOf(next));
        ASSERT_EQ(next.Check(), absl::OkStatus());
        ASSERT_EQ(next.epoch.value(), pg.epoch.value() + 1);
        ASSERT_EQ(ProveNeighbours(pg, next), absl::OkStatus());
        if (shapes.insert(ShapeOf(next)).second) open.push_back(next);
      }
    }
    EXPECT_EQ(shapes.size(), 1u + 2 * copies + 4 * copies * (copies - 1));
  }
}

TEST(MembershipChange, TheProofFailsIfTheDualStepIsLeftOut) {
  const Membership filling = *StartFilling(Stable(), 5, Disk(7));
  EXPECT_FALSE(ProveNeighbours(filling, HandOver(CountBoth(filling, 5), 5)).ok());
}

TEST(MembershipChange, AJoiningDiskCountsOnlyWhileBothSetsDo) {
  const Membership filling = *StartFilling(Stable(), 5, Disk(7));
  EXPECT_FALSE(filling.Counts(6));
  EXPECT_EQ(filling.Quorums().write.Describe(), "4/6{ABCDEF}");
  const Membership dual = CountBoth(filling, 5);
  EXPECT_TRUE(dual.Counts(6));
  EXPECT_EQ(dual.Quorums().write.Describe(), "4/6{ABCDEF} AND 4/6{ABCDEG}");
  EXPECT_EQ(dual.Quorums().read.Describe(), "3/6{ABCDEF} AND 3/6{ABCDEG}");
  EXPECT_EQ(TellersOfTarget(dual, 6).Describe(), "3/6{ABCDEF}");
  EXPECT_EQ(HandOver(dual, 5).members[5], Disk(7));
  EXPECT_EQ(TakeBack(dual, 5).members, Stable().members);
}

TEST(MembershipChange, ANodeHasTwoMembersOnlyWhileItsNewDiskReplacesItsOldOne) {
  const Membership pg = *StartFilling(Stable(), 5, Disk(6, 2));
  EXPECT_EQ(pg.IndexOf(NodeId("n6"), Incarnation(1)), 5);
  EXPECT_EQ(pg.IndexOf(NodeId("n6"), Incarnation(2)), 6);
  EXPECT_EQ(pg.IndexOf(NodeId("n6"), Incarnation(3)), std::nullopt);
  EXPECT_FALSE(StartFilling(Stable(), 5, Disk(6, 1)).ok()) << "the same disk";
  EXPECT_FALSE(StartFilling(Stable(), 4, Disk(6, 2)).ok()) << "another node's place";
}

TEST(MembershipChange, ChangesThatCannotBeAreRefused) {
  const Membership one = *StartFilling(Stable(), 5, Disk(7));
  const auto why = [](const absl::StatusOr<Membership>& pg) {
    return std::string((pg.ok() ? pg->Check() : pg.status()).message());
  };
  const auto with = [&](const Replacement& change) {
    Membership pg = one;
    pg.replacing = {change};
    return pg;
  };
  EXPECT_THAT(why(StartFilling(one, 5, Disk(8))), HasSubstr("wrong members"));
  EXPECT_THAT(why(StartFilling(one, 4, Disk(7, 2))), HasSubstr("twice"));
  EXPECT_THAT(why(StartFilling(one, 4, Disk(8, 0))), HasSubstr("unknown"));
  EXPECT_THAT(why(StartFilling(*StartFilling(one, 4, Disk(8)), 3, Disk(9))), HasSubstr("at once"));
  EXPECT_THAT(why(with({6, 6, false, one.epoch})), HasSubstr("wrong members"));
  EXPECT_THAT(why(with({5, 4, false, one.epoch})), HasSubstr("wrong members"));
  EXPECT_THAT(why(with({5, 6, false, MembershipEpoch(1)})), HasSubstr("another epoch"));
  EXPECT_THAT(why(with({5, 6, false, MembershipEpoch(3)})), HasSubstr("another epoch"));
}

TEST(Voters, TheLaterHealingCountsInAnyOrder) {
  const Voter first{NodeId("n2"), Incarnation(20), 1};
  const Voter other{NodeId("n1"), Incarnation(10), 2};
  const Voter later{NodeId("n2"), Incarnation(21), 3};
  for (const std::vector<Voter>& told : {std::vector{first, other, later}, {later, other, first}}) {
    std::vector<Voter> voters;
    MergeVoters(voters, told);
    EXPECT_THAT(voters, ElementsAre(other, later));
    EXPECT_TRUE(IsSuperseded(voters, first.seat, first.incarnation));
    EXPECT_FALSE(IsSuperseded(voters, later.seat, later.incarnation));
    EXPECT_FALSE(IsSuperseded(voters, NodeId("n3"), Incarnation(30)));
  }
}

}  // namespace
}  // namespace hexad::quorum
