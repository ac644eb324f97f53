// A PG of six nodes that gets a seventh: memberships at a segment, and the fill from end to end.
#include <gmock/gmock.h>

#include "absl/strings/match.h"
#include "quorum/base/prng.h"
#include "storage-node/core/segment_timelines.h"
#include "storage-node/log/chain_index.h"
#include "tests/unit/storage-node/fill_fixture.h"

namespace hexad::storage_node {
namespace {

TEST_F(FillTest, CopiesPagesLogAndTheChainIndexFromSeveralMembers) {
  joining().options.coalesce_at_bytes = 1 << 20;
  ASSERT_TRUE(joining().Start().ok());
  Replace();
  ExpectSamePages();
  EXPECT_EQ(sources_.size(), 3u);
  EXPECT_EQ(joining().core->Describe(joining().now).at(0).coalesced, kCoalesced);
  EXPECT_EQ(joining().store.VersionPlaces(), node(0).store.VersionPlaces());
  EXPECT_THAT(joining().store.VersionPlaces(),
              testing::Contains(testing::Field(&VersionPlace::page, kChainPage)));
}

TEST_F(FillTest, IsSilentUntilARoundUnderTheDualMembershipHasEnded) {
  StartFilling();
  ASSERT_TRUE(CatchUp());
  EXPECT_FALSE(RunUntil([&] { return !Progress().has_value(); }, 100));
  Write(PageNo(4), 3);
  node(1).Ask(quorum::Seal{To(Epoch(7))});
  CountBoth();
  EXPECT_EQ(Reason(joining().Ask(quorum::Poll{To()})), RefusalReason::kFilling);
  ASSERT_TRUE(BecomeWhole());
  ASSERT_TRUE(joining().Start().ok());
  const auto polled = std::get<quorum::Polled>(joining().Ask(quorum::Poll{To()}));
  EXPECT_EQ(polled.scl, last_);
  EXPECT_EQ(polled.from.epoch, Epoch(7))
      << "one member's promise keeps the old writer out here, too";
}

TEST_F(FillTest, NeedsAReadQuorumOfTheOldMembers) {
  away_ = {2, 3, 4, 5};
  StartFilling();
  CountBoth();
  EXPECT_FALSE(RunUntil([&] { return !Progress().has_value(); }, 200));
  EXPECT_THAT(Progress().value_or(quorum::FillProgress()).trouble, testing::HasSubstr("only 2"));
  away_.erase(2);  // it learns the membership from the question
  EXPECT_TRUE(BecomeWhole());
}

TEST_F(FillTest, GoesOnAfterACrashAtEveryPoint) {
  StartFilling();
  CountBoth();
  int crashes = 0;
  for (int turns = 1; !RunUntil([&] { return !Progress().has_value(); }, turns); ++turns) {
    ASSERT_LT(++crashes, 200);
    waiting_.clear();
    joining().store.CutPower();
    ASSERT_TRUE(joining().Start().ok());
  }
  EXPECT_GT(crashes, 10);
  ExpectSamePages();
}

TEST_F(FillTest, RefusesAnIndexEntryThatWasCorruptedInTransit) {
  joining().options.coalesce_at_bytes = 1 << 20;
  ASSERT_TRUE(joining().Start().ok());
  bool corrupted = false;
  forge_ = [&](int, quorum::FillPart& part) {
    if (part.versions.empty() || part.versions.back().page != kChainPage) return;
    if (std::exchange(corrupted, true)) return;
    part.versions.back().version.lsn = part.versions.back().version.lsn.Next();
  };
  Replace();
  EXPECT_TRUE(corrupted);
  EXPECT_EQ(joining().store.VersionPlaces(), node(0).store.VersionPlaces());
}

class FillFromAWrongSource : public FillTest {
 protected:
  FillFromAWrongSource() {
    forge_ = [this](int source, quorum::FillPart& part) {
      for (quorum::FilledVersion& filled : part.versions) {
        if (source != 0 || filled.page == kChainPage || filled.version.bytes.empty()) continue;
        std::string bytes(filled.version.bytes.view());
        bytes.back() ^= 1;
        filled.version.bytes = BytesRef::Own(std::move(bytes));
        filled.version.checksum = 0;  // only the digests can tell
        ++forged_;
      }
    };
  }
  void RunUntilOnlyTheWrongSourceHasTheFloor() {
    StartFilling();
    ASSERT_TRUE(RunUntil([&] { return forged_ > 0; }));
    for (int i = 1; i < kJoining; ++i) {
      node(i).Do(DiskSpaceChanged{/*low=*/true});
      node(i).Ask(quorum::Append{To(), last_, kCoalesced, {}});
      node(i).Sweep();
      ASSERT_EQ(node(i).core->Describe(node(i).now).at(0).gc_floor, kCoalesced);
    }
    ASSERT_TRUE(RunUntil([&] { return absl::StrContains(Progress()->trouble, "contradict"); }));
  }

  int forged_ = 0;
};

TEST_F(FillFromAWrongSource, TakesAnotherSourceWhenDigestsDiffer) {
  Replace();
  EXPECT_GT(forged_, 0);
  ExpectSamePages(1);
}

TEST_F(FillFromAWrongSource, MembersWithAHigherFloorContradictAndReplaceIt) {
  ASSERT_NO_FATAL_FAILURE(RunUntilOnlyTheWrongSourceHasTheFloor());
  ASSERT_TRUE(RunUntil([&] { return Progress()->caught_up; }, 20'000));
  CountBoth();
  ASSERT_TRUE(BecomeWhole());
  for (uint32_t page = 0; page < kPages; ++page) {
    EXPECT_EQ(Page(kJoining, page, last_).value(), Page(1, page, last_).value()) << page;
  }
}

TEST_F(FillFromAWrongSource, ACopyThatAdvancedAfterAStallSurvivesAnOutage) {
  ASSERT_NO_FATAL_FAILURE(RunUntilOnlyTheWrongSourceHasTheFloor());
  const auto run_for = [&](Duration time) {
    const Instant end = joining().now + time;
    return RunUntil([&] { return joining().now > end; }, 20'000);
  };
  ASSERT_TRUE(run_for(Duration::Seconds(2)));  // only a new survey shows the higher floors
  bool is_at_last_page = false;
  forge_ = [&](int, quorum::FillPart& part) {
    for (const auto& filled : part.versions) is_at_last_page |= filled.page == PageNo(kPages - 1);
  };
  ASSERT_TRUE(RunUntil([&] { return is_at_last_page; }));
  away_ = {0, 1, 2, 3, 4, 5};
  ASSERT_TRUE(run_for(Duration::Seconds(30)));
  away_.clear();
  ASSERT_TRUE(CatchUp());
  CountBoth();
  ASSERT_TRUE(BecomeWhole());
  EXPECT_EQ(joining().core->Describe(joining().now).at(0).gc_floor, kFloor) << "it started over";
}

TEST_F(FillTest, ALearnerWithABadBlockReportsItsOwnDisk) {
  const auto reported = [&] {
    return joining().core->Report(joining().now, false).corrupts_writes;
  };
  const VersionPlace at = node(0).store.VersionPlaces().front();
  joining().store.CorruptFutureVersions(at.pg, at.page);
  StartFilling();
  ASSERT_TRUE(RunUntil([&] { return Progress()->trouble.starts_with("its own disk corrupted"); }));
  EXPECT_FALSE(reported());
  EXPECT_TRUE(RunUntil(reported));
}

TEST_F(FillTest, AfterALostQuorumABadBlockOfTheNewDiskCostsNoVolume) {
  const VersionPlace at = node(0).store.VersionPlaces().front();
  joining().store.CorruptFutureVersions(at.pg, at.page);
  StartFillingFromSurvivors(1);
  EXPECT_FALSE(BecomeWhole());
}

TEST_F(FillTest, SurvivesPartsThatMakeNoSense) {
  Prng prng(25);
  const auto any = [&] { return Lsn(prng.OneIn(4) ? prng.Next() : prng.Below(200)); };
  forge_ = [&](int source, quorum::FillPart& part) {
    if (source != 1) return;
    part.more = prng.OneIn(2);
    part.floor = prng.OneIn(4) ? any() : part.floor;
    for (quorum::FilledVersion& filled : part.versions) {
      filled.page = PageNo(static_cast<uint32_t>(any().value()));
      filled.version.lsn = any();
      filled.version.checksum = 0;
    }
    part.digests.resize(prng.Below(5));
    if (!part.boxcars.empty()) part.boxcars.front() = part.boxcars.front().Part(0, prng.Below(90));
    for (quorum::TimelineSurvey& told : part.timelines) {
      if (prng.OneIn(2)) told.mark.resize(prng.Below(told.mark.size()));
    }
  };
  Replace();
  ExpectSamePages();
}

TEST_F(FillTest, CopiesTheLogThatAMemberWhichIsAwayMayLack) {
  away_ = {4};
  Replace();
  EXPECT_EQ(joining().store.LogPlaces(), node(0).store.LogPlaces());
}

TEST_F(FillTest, LeavesOutTheLogThatOnlyTheLeavingDiskLacks) {
  away_ = {kLeaving};
  Replace();
  EXPECT_EQ(joining().store.LogPlaces().size(), 1u);
}

TEST_F(FillTest, KeepsToItsRate) {
  joining().options.fill.bytes_per_second = 1000;
  ASSERT_TRUE(joining().Start().ok());
  StartFilling();
  ASSERT_TRUE(CatchUp());
  const quorum::FillProgress progress = Progress().value_or(quorum::FillProgress());
  EXPECT_GT(progress.bytes, 4000u);
  EXPECT_GT(progress.running.millis(), static_cast<int64_t>(progress.bytes) / 2);
}

TEST_F(FillTest, MembersHoldTheirFloorAndTheirLogDuringAChange) {
  node(0).options.coalesce_at_bytes = 100;
  ASSERT_TRUE(node(0).Start().ok());
  StartFilling();
  const auto coalesce = [&] {
    Write(PageNo(1), 5);
    node(0).Ask(quorum::Append{To(), last_, last_, {}});
    node(0).Tick();
    while (!node(0).coalesces.empty()) node(0).RunCoalesce();
    return node(0).core->Describe(node(0).now).at(0);
  };
  const SegmentDescription during = coalesce();
  EXPECT_EQ(during.coalesced, last_);
  EXPECT_EQ(during.gc_floor, kFloor);
  Install(quorum::TakeBack(membership_, kLeaving));
  EXPECT_GT(coalesce().gc_floor, kCoalesced);
}

TEST_F(FillTest, LowDisksAreSweptDuringAStalledReplacementWhichThenRestarts) {
  StartFilling();
  ASSERT_TRUE(RunUntil([&] { return sources_.size() == 3; }));
  node(0).Do(DiskSpaceChanged{true});
  node(0).Ask(quorum::Append{To(), last_, last_, {}});
  node(0).Tick(kSourceLease / 2);
  EXPECT_TRUE(node(0).coalesces.empty()) << "the learner is still copying";
  for (int i = 0; i < kJoining; ++i) {
    node(i).Do(DiskSpaceChanged{false});
    EXPECT_EQ(Collect(i), kFloor);
    node(i).Do(DiskSpaceChanged{true});
    EXPECT_GE(Collect(i), kCoalesced);
  }
  CountBoth();
  ASSERT_TRUE(RunUntil([&] { return !Progress().has_value(); }, /*turns=*/6000));
  for (uint32_t page = 0; page < kPages; ++page) {
    EXPECT_EQ(Page(kJoining, page, last_).value(), Page(0, page, last_).value());
  }
}

TEST_F(FillTest, ALearnerWithAFullDiskLetsItsLeasesExpire) {
  StartFilling();
  joining().store.SetFull(true);
  Instant last_request = joining().now;
  forge_ = [&](int, quorum::FillPart&) { last_request = joining().now; };
  EXPECT_TRUE(RunUntil([&] { return joining().now - last_request > kSourceLease; }));
  joining().store.SetFull(false);
  EXPECT_TRUE(CatchUp());
}

TEST_F(FillTest, MembersKeepTheirLogUntilANodesNewDiskHasToldItsScl) {
  node(0).options.coalesce_at_bytes = 100;
  ASSERT_TRUE(node(0).Start().ok());
  const auto hear = [&](int last_peer) {
    for (int i = 1; i <= last_peer; ++i) {
      node(0).Do(GossipAsked{CallId(4), {To(), node(i).options.node, last_}});
    }
  };
  const auto boxcars_after_coalescing = [&] {
    node(0).Tick();
    while (!node(0).coalesces.empty()) node(0).RunCoalesce();
    node(0).store.Sync();
    return node(0).store.LogPlaces().size();
  };
  hear(kLeaving);
  const size_t before = node(0).store.LogPlaces().size();
  quorum::Member fresh = membership_.members[kLeaving];
  fresh.incarnation = Incarnation(999);
  const Membership filling = quorum::StartFilling(membership_, kLeaving, fresh).value();
  Install(quorum::HandOver(quorum::CountBoth(filling, kLeaving), kLeaving));
  away_ = {kLeaving};
  hear(kLeaving - 1);
  Write(PageNo(1), 5);
  EXPECT_EQ(boxcars_after_coalescing(), before + 1);
  hear(kLeaving);
  Write(PageNo(1), 5);
  EXPECT_LT(boxcars_after_coalescing(), before);
}

TEST_F(FillTest, ADiskThatIsOutKeepsItsDataUntilItLetsGoAndTheMembershipForEver) {
  const quorum::CreateSegment stale = node(kLeaving).Create();
  Replace();
  Install(quorum::HandOver(membership_, kLeaving));
  NodeUnderTest& out = node(kLeaving);
  EXPECT_FALSE(out.store.VersionPlaces().empty());
  EXPECT_EQ(Reason(out.Ask(quorum::Poll{To()})), RefusalReason::kStaleMembership);
  Install(membership_, /*let_go=*/true);
  EXPECT_TRUE(out.store.VersionPlaces().empty());
  EXPECT_TRUE(out.store.LogPlaces().empty());
  ExpectSamePages();
  out.Do(DropSegmentsAsked{CallId(4), out.cluster, TimelineId(0xC), {out.pg}});  // of a clone
  ASSERT_TRUE(out.Start().ok());
  EXPECT_EQ(std::get<quorum::Refused>(out.Ask(stale)).membership, membership_);
}

TEST_F(FillTest, ADiskThatJoinsAgainStartsFromNothing) {
  Replace();
  away_ = {kJoining};
  Install(quorum::TakeBack(membership_, kLeaving));
  Write(PageNo(2), 4);
  away_.clear();
  StartFilling();
  ASSERT_TRUE(Progress().has_value()) << "it was whole in another change";
  CountBoth();
  ASSERT_TRUE(BecomeWhole());
  ExpectSamePages();
}

TEST_F(FillTest, AfterALostQuorumAHalfFilledDiskStartsAnewFromADamagedSurvivor) {
  StartFilling();
  ASSERT_TRUE(CatchUp());
  Write(PageNo(2), 4);
  forge_ = [](int, quorum::FillPart& part) {
    for (quorum::TimelineSurvey& timeline : part.timelines) timeline.damaged = true;
  };
  FillFromOneSurvivor();
  ExpectSamePages();
}

TEST_F(FillTest, AfterALostQuorumATimeoutOfTheIntactSurvivorLosesNoPage) {
  ASSERT_TRUE(joining().Start().ok());
  for (const VersionPlace& at : node(0).store.VersionPlaces()) {
    if (at.page == PageNo(0)) node(0).store.CorruptVersion(at.pg, at.page, at.timeline, at.lsn);
  }
  int asked = 0;
  times_out_ = [&](int peer, const quorum::FillAsk& ask) {
    const auto* versions = std::get_if<quorum::AskVersions>(&ask.what);
    return peer == 1 && versions != nullptr && versions->first_page == PageNo(0) && ++asked == 1;
  };
  FillFromSurvivors(2);
  ExpectSamePages(1);
}

TEST_F(FillTest, AfterALostQuorumDoesWithoutLogBelowAForkThatNoSurvivorHas) {
  BeginAtSurvivor(node(0).First().Fork(Epoch(2), last_.Plus(9), last_.Plus(99), last_.Plus(9)));
  FillFromOneSurvivor();
}

// As `hexad recover --unsafe` leaves a volume that is gone.
TEST_F(FillTest, ALaterFillDoesWithoutLogBelowAForkThatNoMemberHas) {
  const auto path = node(0).First().Fork(Epoch(2), last_.Plus(9), last_.Plus(99), last_.Plus(9));
  for (int i = 0; i < kJoining; ++i) node(i).Ask(quorum::Begin{To(Epoch(2)), path, std::nullopt});
  StartFilling();
  ASSERT_TRUE(CatchUp()) << Progress()->trouble;
  CountBoth();
  ASSERT_TRUE(BecomeWhole()) << Progress()->trouble;
  EXPECT_EQ(joining().core->Describe(joining().now).at(0).scl, last_);
}

TEST_F(FillTest, WaitsForLogBelowAForkThatOneMemberHasBegun) {
  BeginAtSurvivor(node(0).First().Fork(Epoch(2), last_.Plus(9), last_.Plus(99), last_.Plus(9)));
  StartFilling();
  CountBoth();
  EXPECT_FALSE(BecomeWhole());
}

TEST_F(FillTest, AfterALostQuorumDoesWithoutABranchThatNoSurvivorHas) {
  const quorum::PgPath first = node(0).First();
  const quorum::ForkPoint end{last_.Plus(9), last_.Plus(9)};
  BeginAtSurvivor(first.TryBacktrack(first, Epoch(2), {last_, last_}, last_.Plus(99), end).value());
  FillFromOneSurvivor();
}

TEST_F(FillTest, ALaterFillDoesWithoutABranchThatNoMemberHas) {
  const quorum::PgPath first = node(0).First();
  const quorum::ForkPoint end{last_.Plus(9), last_.Plus(9)};
  const auto path =
      first.TryBacktrack(first, Epoch(2), {last_, last_}, last_.Plus(99), end).value();
  for (int i = 0; i < kJoining; ++i) node(i).Ask(quorum::Begin{To(Epoch(2)), path, std::nullopt});
  Replace();
}

TEST_F(FillTest, CopiesACloneThatOnlyOneMemberHolds) {
  CloneAt(2);
  Replace();
  ExpectSameClone(2);
}

TEST_F(FillTest, CopiesAParentAgainThatIsDamagedOnTheLearnerBeforeItsCloneArrives) {
  StartFilling();
  ASSERT_TRUE(CatchUp());
  const VersionPlace at = joining().store.VersionPlaces().front();
  ASSERT_TRUE(joining().store.CorruptVersion(at.pg, at.page, at.timeline, at.lsn));
  CloneAndCoalesceADelta(at.page);
  CountBoth();
  ASSERT_TRUE(BecomeWhole()) << Progress()->trouble;
  ExpectSamePages();
}

TEST_F(FillTest, DoesNotWaitForAMinorityCloneThatCannotBeCopied) {
  CloneAt(2);
  forge_ = [&](int, quorum::FillPart& part) {
    for (quorum::TimelineSurvey& told : part.timelines) {
      if (told.timeline == kClone) told.scl = last_.Plus(9);
    }
  };
  Replace();
  EXPECT_EQ(joining().core->Describe(joining().now).size(), 1u);
}

TEST_F(FillTest, AfterALostQuorumACorruptTimelineIsLeftOutAndNeverCreatedEmpty) {
  // A hole could stand in for a page, but not for log.
  ASSERT_TRUE(node(0).store.CorruptBoxcar(node(0).pg, node(0).timeline, kCoalesced.Next()));
  FillFromSurvivors(1);
  ASSERT_TRUE(joining().Start().ok());
  joining().Tick();
  const quorum::SegmentReport report = joining().core->Report(joining().now, true).segments.at(0);
  EXPECT_EQ(report.timelines, 0u);
  EXPECT_THAT(report.rebuild.trouble, testing::HasSubstr("cannot be copied: log after LSN 120"));
  quorum::CreateSegment create = joining().Create();
  create.to = To(EpochId::Root());
  create.membership = membership_;
  EXPECT_EQ(Reason(joining().Ask(create)), RefusalReason::kOverloaded);
}

TEST_F(FillTest, ALostQuorumCostsOnlyTheCorruptPage) {
  for (const VersionPlace& at : node(0).store.VersionPlaces()) {
    if (at.page == PageNo(3)) node(0).store.CorruptVersion(at.pg, at.page, at.timeline, at.lsn);
  }
  FillFromOneSurvivor();
  for (uint32_t page = 0; page < kPages; ++page) {
    if (page == 3) continue;
    EXPECT_EQ(Page(kJoining, page, last_).value_or("refused"), Page(0, page, last_).value());
  }
  EXPECT_TRUE(absl::IsDataLoss(Page(kJoining, 3, last_).status()));
  const quorum::SegmentReport report = joining().core->Report(joining().now, true).segments.at(0);
  EXPECT_EQ(report.copies.at(0).damage, quorum::CopyDamage::kPages);
}

TEST_F(FillTest, AfterALostQuorumACloneThatIsLeftOutIsReported) {
  CloneAndDropTheParent(0);
  CloneAndDropTheParent(1, /*with_clone=*/false);  // it has another one
  FillFromSurvivors(2);
  ASSERT_TRUE(joining().Start().ok());
  joining().Tick();
  ExpectSameClone(0);
  const quorum::SegmentReport report = joining().core->Report(joining().now, true).segments.at(0);
  EXPECT_THAT(report.rebuild.trouble, testing::HasSubstr("no surviving disk keeps its fork"));
}

TEST_F(FillTest, GivesUpWhenThePgIsDropped) {
  StartFilling();
  ASSERT_TRUE(CatchUp());
  for (int i = 0; i < kJoining; ++i) {
    node(i).Do(DropSegmentsAsked{CallId(4), node(i).cluster, node(i).timeline, {node(i).pg}});
  }
  EXPECT_TRUE(
      RunUntil([&] { return joining().core->Report(joining().now, true).segments.empty(); }));
  EXPECT_TRUE(joining().store.VersionPlaces().empty());
}

TEST_F(FillTest, DoesNotCoalesceADroppedParentBeforeItHasWhatTheCloneSees) {
  for (uint32_t page = 0; page < kPages; ++page) Write(PageNo(page), 2);
  for (int i = 0; i < kJoining; ++i) CloneAndDropTheParent(i);
  joining().options.coalesce_at_bytes = 1;
  ASSERT_TRUE(joining().Start().ok());
  forge_ = [this](int, quorum::FillPart&) { Queue(joining().Do(Tick{})); };
  Replace();
  ExpectSameClone(0);
}

TEST_F(FillTest, TakesADroppedParentOnlyFromMembersThatKnowItsClone) {
  for (int i = 0; i < kJoining; ++i) CloneAndDropTheParent(i, /*with_clone=*/i > 1);
  Replace();
  ExpectSameClone(2);
  EXPECT_FALSE(sources_.contains(0) || sources_.contains(1));
}

TEST_F(FillTest, RequestsWaitUntilAMembershipIsDurable) {
  const quorum::Envelope before = To();
  const NodeOptions& g = joining().options;
  membership_ = quorum::StartFilling(membership_, kLeaving, {g.node, g.az, g.incarnation}).value();
  NodeUnderTest& member = node(0);
  auto writing = member.Step(RequestReceived{kConn, quorum::Install{To(), membership_}});
  EXPECT_TRUE(member.Step(RequestReceived{kConn, quorum::Poll{before}}).empty());
  EXPECT_TRUE(member.Step(RequestReceived{kConn, quorum::Poll{To()}}).empty());
  const auto sent = member.CarryOut(std::move(writing));
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_EQ(std::get<quorum::Refused>(std::get<Reply>(sent[0]).answer).membership, membership_);
  EXPECT_EQ(Reason(std::get<Reply>(sent[1]).answer), std::nullopt);
}

// An older program reads format 3, and refuses format 4 by name.
TEST_F(FillTest, OnlyWhatARepairHasTouchedIsStoredInTheNewFormat) {
  const auto config = [&] { return SegmentConfig{membership_, kTestPageSize, PageNo(0), 16}; };
  EXPECT_EQ(Encode(config()).front(), 3);
  StartFilling();
  EXPECT_EQ(Encode(config()).front(), 4);
  EXPECT_EQ(DecodeConfig(Encode(config())).value(), config());
  NodeIdentity identity{ClusterId(7), node(0).roster};
  EXPECT_EQ(Encode(identity).front(), 3);
  identity.voters = {{NodeId("n2"), Incarnation(9), 1}};
  EXPECT_EQ(Encode(identity).front(), 4);
  EXPECT_EQ(DecodeIdentity(Encode(identity)).value(), identity);
}

}  // namespace
}  // namespace hexad::storage_node
