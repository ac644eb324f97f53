// One page read, answer by answer: who is asked when, and what the page's reader is told.
#include "compute/core/page_read.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "compute/core/page_reads.h"
#include "compute/core/user_error.h"

namespace hexad::compute {
namespace {

constexpr int kMembers = 6;
constexpr Lsn kReadPoint{5};

class PageReadTest : public ::testing::Test {
 protected:
  PageReadTest() {
    quorum::Membership pg;
    pg.pg = PgId(7);
    pg.write = 4;
    for (int i = 0; i < kMembers; ++i) {
      const AzId az(std::string(1, static_cast<char>('a' + i % 3)));
      pg.members.push_back(
          {NodeId("n" + std::to_string(i)), az, Incarnation(static_cast<uint64_t>(i + 1))});
    }
    manifest_.timeline = TimelineId(1);
    manifest_.page_size = 4096;
    manifest_.pages_per_pg = 64;
    manifest_.pgs = {pg};
    for (const auto& member : pg.members) sources_.NodeUp(member.node, member.incarnation);
    const std::vector<std::optional<Lsn>> scls(kMembers, kReadPoint);
    sources_.Begin({EpochId{1, 5}}, manifest_, {scls});
  }

  void Start(bool awaited = true) {
    read_.emplace(sources_, *sources_.QuestionFor(PageNo(3), kReadPoint, kReadPoint), awaited,
                  now_);
    Step(PageReadTick{});
  }
  // What happens because of `input`: members that are asked, refusals that are told, the end.
  void Step(const PageReadInput& input) {
    PageReadCore::Effects effects;
    read_->Step(input, now_, effects);
    read_->CheckInvariants();
    asked_.clear();
    for (const auto& effect : effects) {
      if (const auto* ask = std::get_if<AskSegment>(&effect)) asked_.push_back(ask->member);
      if (const auto* done = std::get_if<PageReadDone>(&effect)) outcome_ = done->page.status();
      told_ += std::holds_alternative<ReadRefused>(effect) ? 1 : 0;
    }
  }
  void Gives(int member) {
    Step(SegmentAnswered{member, quorum::PageRead{kReadPoint, kReadPoint,
                                                  BytesRef::Own(std::string(4096, 'x')), 0}});
  }
  // Runs a read to its end. A letter for each member: it serves the Page, has it Damaged, has
  // Expired the read point, Lags, or is Absent.
  absl::StatusCode ReadFrom(std::string_view members) {
    for (size_t i = 0; i < members.size(); ++i) {
      const quorum::Member& member = manifest_.pgs[0].members[i];
      sources_.NodeUp(member.node, member.incarnation);
      if (members[i] == 'A') sources_.NodeDown(member.node);
    }
    outcome_.reset();
    for (Start(); !outcome_.has_value();) {
      if (asked_.empty()) {
        Wait();
      } else if (const char state = members[asked_[0]]; state == 'P') {
        Gives(asked_[0]);
      } else if (state == 'U') {
        Refuses(asked_[0], quorum::RefusalReason::kUnknownSegment);
      } else if (state == 'D') {
        Refuses(asked_[0], quorum::RefusalReason::kDamaged);
      } else {
        Refuses(asked_[0], quorum::RefusalReason::kOutOfRange, state == 'E');
      }
    }
    return outcome_->code();
  }
  // Only the first `complete` members had the read point at the snapshot's poll.
  void BeginSnapshot(size_t complete) {
    sources_.Begin({.epoch = EpochId{1, 5}, .is_snapshot = true}, manifest_,
                   {std::vector<std::optional<Lsn>>(complete, kReadPoint)});
  }
  void Refuses(int member, quorum::RefusalReason reason, bool has_expired = false) {
    quorum::Refused refused;
    refused.has_expired = has_expired;
    refused.reason = reason;
    refused.message = "no";
    Step(SegmentAnswered{member, refused});
  }
  void Wait() {
    now_ = read_->NextDeadline();
    ASSERT_LT(now_, Instant::Never());
    Step(PageReadTick{});
  }
  // Everybody answers like this, in the order in which they are asked.
  void AllRefuse(quorum::RefusalReason reason) {
    for (int i = 0; i < kMembers; ++i) {
      ASSERT_EQ(asked_.size(), 1u);
      Refuses(asked_[0], reason);
    }
  }
  // Three segments have promised the epoch of a recovery that died. Returns the other three.
  std::vector<int> ThreeRefuseASnapshot() {
    const std::vector<std::optional<Lsn>> scls(kMembers, kReadPoint);
    sources_.Begin({.epoch = EpochId{1, 5}, .is_snapshot = true}, manifest_, {scls});
    Start();
    Refuses(asked_[0], quorum::RefusalReason::kStaleEpoch);
    std::vector<int> others = asked_;
    for (; others.size() > 3; others.pop_back()) {
      Refuses(others.back(), quorum::RefusalReason::kStaleEpoch);
    }
    return others;
  }

  quorum::Manifest manifest_;
  PageSources sources_{1};
  std::optional<PageReadCore> read_;
  Instant now_{1'000'000'000};
  std::vector<int> asked_;
  std::optional<absl::Status> outcome_;
  int told_ = 0;
};

TEST_F(PageReadTest, ASealedSnapshotNamesTheEpochThatWroteEachReadPoint) {
  const auto written_in = [&](uint64_t lsn) {
    return sources_.QuestionFor(PageNo(3), Lsn(lsn), Lsn(lsn))->written_in;
  };
  EXPECT_EQ(written_in(5), std::nullopt);
  const TimelineId parent(9);
  const quorum::Path history = quorum::Path::Root(parent)
                                   .Fork(parent, EpochId{8, 1}, Lsn(), Lsn(1))
                                   .Fork(manifest_.timeline, EpochId{1, 5}, Lsn(5), Lsn(101))
                                   .Fork(manifest_.timeline, EpochId{2, 6}, Lsn(110), Lsn(201));
  sources_.Begin({EpochId{3, 7}, /*sealed=*/true, history}, manifest_, {});
  EXPECT_EQ(written_in(5), EpochId::Root()) << "every history of a clone has its parent's part";
  EXPECT_EQ(written_in(110), (EpochId{1, 5}));
  EXPECT_EQ(written_in(111), std::nullopt) << "annulled";
  EXPECT_EQ(written_in(201), (EpochId{2, 6}));
}

TEST_F(PageReadTest, OneSegmentIsAskedAndItsPageIsTheAnswer) {
  Start();
  ASSERT_EQ(asked_.size(), 1u);
  Gives(asked_[0]);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(outcome_, absl::OkStatus());
  EXPECT_EQ(read_->NextDeadline(), Instant::Never());
}

TEST_F(PageReadTest, AnotherOneIsAskedWhenItIsLateAndOnlyThen) {
  Start();
  const int first = asked_[0];
  Step(PageReadTick{});
  EXPECT_TRUE(asked_.empty()) << "it is not late yet";
  Wait();
  ASSERT_EQ(asked_.size(), 1u);
  EXPECT_NE(asked_[0], first);
  Gives(first);
  EXPECT_EQ(outcome_, absl::OkStatus()) << "who is late may still be the first";
}

TEST_F(PageReadTest, WhatIsReadAheadIsLateOnceSomebodyWaits) {
  Start(/*awaited=*/false);
  EXPECT_EQ(read_->NextDeadline(), now_ + quorum::SegmentSelector::kMaxHedge);
  read_->Await(now_);
  EXPECT_EQ(read_->NextDeadline(), now_ + quorum::SegmentSelector::kMinHedge);
  Wait();
  EXPECT_EQ(asked_.size(), 1u);
}

TEST_F(PageReadTest, ASegmentThatWasOvertakenIsNoLongerTheFirstChoice) {
  constexpr int kSlow = 2;  // its answers always come after the read has ended
  int asked_first = 0;
  for (int read = 0; read < 100; ++read) {
    Start();
    if (asked_[0] == kSlow) {
      ++asked_first;
      Wait();
    }
    now_ = now_ + Duration::Micros(300);
    Gives(asked_[0]);
  }
  EXPECT_GE(asked_first, 1);
  EXPECT_LE(asked_first, 3) << "once, and by probes";
}

TEST_F(PageReadTest, APageThatWasReadAheadRestoresItsSegment) {
  Start(/*awaited=*/false);
  const int member = asked_[0];
  quorum::SegmentSelector& selector = sources_.Find(PgId(7))->selector;
  selector.ObserveFailure(member);  // the first page of its run was overtaken
  Gives(member);
  EXPECT_FALSE(selector.HasFailed(member));
}

TEST_F(PageReadTest, ARunOfPagesGoesToOneSegmentWhichHasMoreTimeForIt) {
  PageReads reads(1);
  reads.sources() = sources_;
  PageReads::Effects out;
  const auto start = [&](uint32_t page) {
    reads.Start(*sources_.QuestionFor(PageNo(page), kReadPoint, kReadPoint), true, now_, out);
  };
  for (uint32_t page = 0; page < 40; ++page) start(page);
  const NodeId first = out.asks.at(0).node;
  EXPECT_EQ(std::ranges::count(out.asks, first, &PageReads::Ask::node), 40);
  reads.sources().NodeDown(first);
  start(40);
  EXPECT_NE(out.asks.at(40).node, first);
  reads.Tick(now_ + quorum::SegmentSelector::kMinHedge, out);
  EXPECT_EQ(reads.hedged(), 2U) << "the first page at each segment";
  reads.Tick(now_ + quorum::SegmentSelector::kMinHedge + PageReadCore::kRunTakes, out);
  EXPECT_GE(reads.hedged(), 41U);
}

TEST_F(PageReadTest, ManyScatteredPagesAreARunToo) {
  PageReads reads(1);
  reads.sources() = sources_;
  PageReads::Effects out;
  for (uint32_t page = 40; page > 0; --page)
    reads.Start(*sources_.QuestionFor(PageNo(page), kReadPoint, kReadPoint), true, now_, out);
  EXPECT_GE(std::ranges::count(out.asks, out.asks.back().node, &PageReads::Ask::node), 25);
  reads.Tick(now_ + PageReadCore::kScatteredRunTakes / 2, out);
  EXPECT_EQ(reads.hedged(), 0U);
  reads.Tick(now_ + PageReadCore::kScatteredRunTakes, out);
  EXPECT_EQ(reads.hedged(), 40U);
}

TEST_F(PageReadTest, AnAnswerThatMakesNoPageIsAskedOfAnotherSegment) {
  Start();
  Step(SegmentAnswered{asked_[0], quorum::PageRead{kReadPoint, kReadPoint, BytesRef::Own("torn"), 0,
                                                   quorum::PageForm::kRecord}});
  EXPECT_FALSE(outcome_.has_value());
  EXPECT_EQ(asked_.size(), 1U);
}

TEST_F(PageReadTest, UnderSuspicionAReadQuorumMustGiveThePage) {
  Start();
  const int refuses = asked_[0];
  Refuses(refuses, quorum::RefusalReason::kStaleEpoch);
  EXPECT_EQ(told_, 1);
  const std::vector<int> others = asked_;
  ASSERT_EQ(others.size(), 5u) << "everybody is asked";
  Gives(others[0]);
  Gives(others[1]);
  EXPECT_FALSE(outcome_.has_value());
  Gives(others[2]);
  EXPECT_EQ(outcome_, absl::OkStatus());
}

TEST_F(PageReadTest, FencedOnceNoReadQuorumIsLeft) {
  Start();
  Refuses(asked_[0], quorum::RefusalReason::kStaleEpoch);
  const std::vector<int> others = asked_;
  for (int i = 0; i < 2; ++i)
    Refuses(others[static_cast<size_t>(i)], quorum::RefusalReason::kStaleEpoch);
  EXPECT_FALSE(outcome_.has_value());
  Refuses(others[2], quorum::RefusalReason::kStaleEpoch);
  ASSERT_TRUE(outcome_.has_value());
  EXPECT_EQ(UserErrorOf(*outcome_), UserError::kFenced) << *outcome_;
}

TEST_F(PageReadTest, ASnapshotNeedsOnlyOneSegmentThatServesItsEpoch) {
  Gives(ThreeRefuseASnapshot().front());
  EXPECT_EQ(outcome_, absl::OkStatus());
}

TEST_F(PageReadTest, ASnapshotGivesUpItsEpochIfOnlySegmentsThatRefuseItAreUp) {
  for (const int member : ThreeRefuseASnapshot()) {
    EXPECT_EQ(outcome_, std::nullopt);
    Step(SegmentAnswered{member, absl::UnavailableError("down")});
  }
  EXPECT_EQ(outcome_, std::nullopt);
  Wait();
  ASSERT_TRUE(outcome_.has_value());
  EXPECT_EQ(UserErrorOf(*outcome_), UserError::kFenced) << *outcome_;
}

TEST_F(PageReadTest, LostOnlyIfEverySegmentHasItDamaged) {
  Start();
  AllRefuse(quorum::RefusalReason::kDamaged);
  ASSERT_TRUE(outcome_.has_value());
  EXPECT_TRUE(absl::IsDataLoss(*outcome_)) << *outcome_;
}

TEST_F(PageReadTest, OneThatIsDownMayHaveASoundCopy) {
  sources_.NodeDown(manifest_.pgs[0].members[0].node);
  Start();
  const Instant began = now_;
  int questions = 0;
  while (!outcome_.has_value()) {
    questions += static_cast<int>(asked_.size());
    if (asked_.empty()) {
      Wait();
    } else {
      Refuses(asked_[0], quorum::RefusalReason::kDamaged);
    }
  }
  EXPECT_TRUE(absl::IsUnavailable(*outcome_)) << *outcome_;
  EXPECT_GE(now_ - began, PageReadCore::kReadDeadline - PageReadCore::kRetryPause * 2);
  const auto rounds = PageReadCore::kReadDeadline.millis() / PageReadCore::kRetryPause.millis() + 1;
  EXPECT_LE(questions, rounds * (kMembers - 1)) << "each once in a round";
}

TEST_F(PageReadTest, AnExpiredReadPointIsFinalAlthoughMembersAreDown) {
  const Instant began = now_;
  EXPECT_EQ(ReadFrom("EEEAAA"), absl::StatusCode::kOutOfRange);
  EXPECT_GT(now_ - began, Duration::Seconds(4)) << "an absent member may return in time";
  EXPECT_EQ(ReadFrom("EEAAAA"), absl::StatusCode::kUnavailable) << "four may have granted a hold";
}

TEST_F(PageReadTest, ExpiryFollowsTheQuorumsOfThreeCopiesAndOfAJointConfiguration) {
  quorum::Membership& pg = manifest_.pgs[0];
  pg.members.push_back({NodeId("n6"), AzId("c"), Incarnation(7)});
  pg.replacing = {{.leaving = 5, .joining = 6, .both = true, .since = pg.epoch}};
  BeginSnapshot(7);
  EXPECT_EQ(ReadFrom("EEAAAAE"), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(ReadFrom("EAAAAEE"), absl::StatusCode::kUnavailable);
  pg.replacing.clear();
  pg.members.resize(3);
  pg.write = 2;
  BeginSnapshot(1);
  EXPECT_EQ(ReadFrom("EEA"), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(ReadFrom("ELA"), absl::StatusCode::kUnavailable);
}

TEST_F(PageReadTest, MembersThatOnlyLagDoNotExpireAReadPoint) {
  BeginSnapshot(0);
  EXPECT_EQ(ReadFrom("LLLLLL"), absl::StatusCode::kUnavailable) << "as after a backtrack died";
  sources_.AssumeComplete();
  BeginSnapshot(kMembers);
  EXPECT_EQ(ReadFrom("EELLAA"), absl::StatusCode::kUnavailable);
  EXPECT_EQ(ReadFrom("EEELAA"), absl::StatusCode::kOutOfRange);
}

TEST_F(PageReadTest, TheRefusalOfACompleteMemberIsFinal) {
  BeginSnapshot(kMembers);
  EXPECT_EQ(ReadFrom("LLLAAA"), absl::StatusCode::kOutOfRange);
  EXPECT_EQ(ReadFrom("DLLLLL"), absl::StatusCode::kDataLoss);
}

TEST_F(PageReadTest, AVolumeIsDroppedIfAWriteQuorumDoesNotKnowIt) {
  BeginSnapshot(kMembers);
  EXPECT_EQ(ReadFrom("UUUUAA"), absl::StatusCode::kNotFound);
  EXPECT_EQ(ReadFrom("UUUAAA"), absl::StatusCode::kUnavailable);
  EXPECT_EQ(ReadFrom("UUUUUP"), absl::StatusCode::kOk);
}

TEST_F(PageReadTest, AMemberThatLagsMayGetASoundCopy) {
  BeginSnapshot(4);
  EXPECT_EQ(ReadFrom("DDDDLL"), absl::StatusCode::kUnavailable);
  EXPECT_EQ(ReadFrom("DDDDEE"), absl::StatusCode::kDataLoss);
}

TEST_F(PageReadTest, ASnapshotAlsoAsksMembersThatLaggedAtItsPoll) {
  BeginSnapshot(3);
  EXPECT_EQ(ReadFrom("EEELLP"), absl::StatusCode::kOk);
  BeginSnapshot(4);
  EXPECT_EQ(ReadFrom("AAEEEE"), absl::StatusCode::kOutOfRange);
}

TEST_F(PageReadTest, APageOfAnotherSizeIsNoAnswer) {
  Start();
  const int first = asked_[0];
  Step(SegmentAnswered{first, quorum::PageRead{kReadPoint, kReadPoint, BytesRef::Own("short"), 0}});
  EXPECT_FALSE(outcome_.has_value());
  ASSERT_EQ(asked_.size(), 1u);
  EXPECT_NE(asked_[0], first);
}

}  // namespace
}  // namespace hexad::compute
