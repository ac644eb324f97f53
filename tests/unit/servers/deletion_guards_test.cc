#include "servers/core/deletion_guards.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>

#include "servers/core/branch_expiry.h"
#include "servers/core/drop_fate.h"

namespace hexad::servers {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using enum GuardState;

TEST(DeletionGuards, WhatWasNotCheckedBlocks) {
  EXPECT_THAT(BlockingGuards({}, {}),
              ElementsAre(Guard::kProtection, Guard::kReaders, Guard::kBackup, Guard::kMirror));
  EXPECT_THAT(BlockingGuards({kClear, kClear, kClear, kClear}, {}), IsEmpty());
}

TEST(DeletionGuards, EachYieldsOnlyToItsOwnOverride) {
  struct Case {
    Guard guard;
    GuardState DeletionFacts::* fact;
    bool GuardOverrides::* overridden;
  };
  constexpr std::array kCases = {
      Case{Guard::kProtection, &DeletionFacts::protection, &GuardOverrides::protection},
      Case{Guard::kReaders, &DeletionFacts::readers, &GuardOverrides::readers},
      Case{Guard::kBackup, &DeletionFacts::backup, &GuardOverrides::backup},
      Case{Guard::kMirror, &DeletionFacts::mirror, &GuardOverrides::mirror}};
  for (const Case& one : kCases) {
    for (const GuardState state : {kUnknown, kObjects}) {
      DeletionFacts facts{kClear, kClear, kClear, kClear};
      facts.*one.fact = state;
      GuardOverrides others{true, true, true, true};
      others.*one.overridden = false;
      EXPECT_THAT(BlockingGuards(facts, others), ElementsAre(one.guard));
      GuardOverrides own;
      own.*one.overridden = true;
      EXPECT_THAT(BlockingGuards(facts, own), IsEmpty());
    }
  }
}

TEST(DeletionGuards, AReaderUsesABranchAndAPossibleOneKeepsIt) {
  using Verdict = BranchExpiry::Verdict;
  BranchExpiry expiry;
  const auto judge = [&expiry](GuardState readers, int64_t seconds) {
    return expiry.Judge({.expire_ms = 10'000}, {.readers = readers}, seconds * 1'000,
                        Instant() + Duration::Seconds(seconds));
  };
  EXPECT_EQ(judge(kClear, 0), Verdict::kKeep);
  EXPECT_EQ(judge(kUnknown, 100), Verdict::kKeep);
  EXPECT_EQ(judge(kObjects, 101), Verdict::kRecordUse);
  EXPECT_EQ(judge(kClear, 102), Verdict::kRecordUse);
  EXPECT_EQ(judge(kClear, 111), Verdict::kKeep);
  EXPECT_EQ(judge(kClear, 112), Verdict::kDrop);
}

TEST(DeletionGuards, AServerIsOverruledOnlyIfNothingElseKeepsItsBranch) {
  constexpr Duration kPeriod = Duration::Seconds(10);
  const compute::VolumePolicy expires{.expire_ms = kPeriod.millis()};
  EXPECT_TRUE(BranchExpiry::OverrulesServer(expires, {}, kPeriod));
  EXPECT_FALSE(BranchExpiry::OverrulesServer(expires, {}, kPeriod - Duration::Millis(1)));
  EXPECT_FALSE(BranchExpiry::OverrulesServer({}, {}, kPeriod));
  EXPECT_FALSE(
      BranchExpiry::OverrulesServer({.is_protected = true, .expire_ms = 1'000}, {}, kPeriod));
  for (const BranchExpiry::Facts facts :
       {BranchExpiry::Facts{.has_client = true}, BranchExpiry::Facts{.has_job = true},
        BranchExpiry::Facts{.has_child = true}}) {
    EXPECT_FALSE(BranchExpiry::OverrulesServer(expires, facts, kPeriod));
  }
}

TEST(DropFate, OnlyAPlainBranchLosesItsCommitsWithoutPurge) {
  for (const bool is_scarce : {false, true}) {
    const DropFate kept = is_scarce ? DropFate::kNeedsPurge : DropFate::kKept;
    const auto fate = [is_scarce](DropFacts facts) {
      facts.has_commits = true;
      facts.is_disk_scarce = is_scarce;
      return FateOf(facts);
    };
    EXPECT_EQ(fate({}), kept);
    EXPECT_EQ(fate({.is_branch = true}), DropFate::kDeleted);
    EXPECT_EQ(fate({.is_branch = true, .has_moved = true}), kept);
    EXPECT_EQ(fate({.is_branch = true, .has_named_snapshot = true}), kept);
    EXPECT_EQ(FateOf({.is_disk_scarce = is_scarce}), DropFate::kDeleted);
  }
}

}  // namespace
}  // namespace hexad::servers
