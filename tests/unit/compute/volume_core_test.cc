// The core of a volume's life against six real node cores: going back while it writes.
#include "compute/core/volume_core.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::compute {
namespace {

using backtrack::OpeningCluster;
using ::testing::HasSubstr;

const std::vector<int> kAll = {1, 2, 3, 4, 5, 6};

// Every answer is delivered in the order in which it was made.
class VolumeCoreTest : public ::testing::Test {
 protected:
  VolumeCoreTest() { OpenAnew(1); }

  // Another process opens the volume.
  void OpenAnew(uint64_t seed) {
    VolumeCoreOptions options = Options();
    options.seed = seed;
    core_ = std::make_unique<VolumeCore>(options);
    Step(OpenVolume{});
    for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
    EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting);
  }

  VolumeCoreOptions Options() const {
    VolumeCoreOptions options;
    options.named = cluster_.named;
    options.lal = options.writer.lal = backtrack::kLal;
    options.mark_every = Duration::Micros(1);
    return options;
  }

  void Step(const VolumeInput& in) {
    Feed(in);
    while (!waiting_.empty()) {
      const auto next = std::move(waiting_.front());
      waiting_.pop_front();
      Feed(next);
    }
  }
  void Feed(const VolumeInput& in) {
    VolumeCore::Effects out;
    core_->Step(in, cluster_.now, out);
    core_->CheckInvariants();
    for (auto& effect : out) {
      if (auto* send = std::get_if<quorum::Send>(&effect)) {
        Ask(*send);
      } else if (auto* opening = std::get_if<OpeningSend>(&effect)) {
        Ask(opening->send);
      } else if (auto* issued = std::get_if<quorum::MtrIssued>(&effect)) {
        commits_.push_back(issued->commit_lsn);
      } else if (auto* ended = std::get_if<BacktrackEnded>(&effect)) {
        ended_.push_back(std::move(*ended));
      } else if (auto* located = std::get_if<Located>(&effect)) {
        located_ = located->around;
      }
    }
  }
  void Ask(const quorum::Send& send) {
    const auto* poll = std::get_if<quorum::Poll>(&send.request);
    if (poll != nullptr && poll->hold.has_value()) holds_.push_back(poll->hold->read_point);
    const bool looks = std::holds_alternative<quorum::FindCommit>(send.request);
    if (looks && nobody_finds_) return;
    const bool is_log = std::holds_alternative<quorum::Append>(send.request);
    if (is_log && log_is_lost_) return;
    for (auto& answer : cluster_.Ask(send.node, send.request)) {
      if (!(is_log && acks_are_lost_)) waiting_.push_back({send.node, std::move(answer)});
    }
  }
  void RunTo(Instant end) {
    while (core_->NextDeadline(cluster_.now) <= end) {
      cluster_.now = std::max(cluster_.now, core_->NextDeadline(cluster_.now));
      Step(VolumeTick{});
    }
    cluster_.now = end;
  }
  // An MTR of one record, durable. Its commit time: 10 times its number, which counts from 1.
  Lsn Commit() { return CommitAt(CommitTime(static_cast<int64_t>(10 * (commits_.size() + 1)))); }
  Lsn CommitAt(CommitTime clock) {
    const size_t before = commits_.size();
    quorum::PageChange change;
    change.page = PageNo(1);
    change.kind = quorum::RecordKind::kNop;
    const std::vector<quorum::PageChange> changes = {change};
    // Again, as a host does, if another epoch has to begin first.
    for (int i = 0; i < 2 && commits_.size() == before; ++i) {
      Step(quorum::SubmitMtr{before + 1, changes, clock});
    }
    RunTo(cluster_.now + Duration::Millis(50));
    EXPECT_EQ(commits_.size(), before + 1);
    EXPECT_EQ(core_->vdl(), commits_.back());
    return commits_.back();
  }
  // As a segment has it.
  CommitTime TimeOf(Lsn commit) {
    const quorum::Envelope to = cluster_.To(0, core_->epoch());
    const auto answers = cluster_.Ask(1, quorum::FindCommit{to, *core_->history(), commit, commit});
    const auto* found =
        answers.empty() ? nullptr : std::get_if<quorum::CommitFound>(&answers.front());
    EXPECT_TRUE(found != nullptr && found->before.has_value() && found->before->lsn == commit);
    return found == nullptr ? CommitTime() : found->before.value_or(quorum::CommitPoint{}).time;
  }
  absl::Status GoBack(const backtrack::ForkTarget& target) {
    ended_.clear();
    Step(Backtrack{target});
    RunTo(cluster_.now + Duration::Seconds(3));
    EXPECT_EQ(ended_.size(), 1u);
    EXPECT_FALSE(core_->going_back());
    EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting);
    return ended_.empty() ? absl::InternalError("not ended") : ended_.front().status;
  }

  OpeningCluster cluster_;
  std::unique_ptr<VolumeCore> core_;
  std::deque<quorum::NodeAnswered> waiting_;
  std::vector<Lsn> commits_;
  std::vector<Lsn> holds_;  // as sent
  std::vector<BacktrackEnded> ended_;
  std::optional<backtrack::CommitsAround> located_;
  bool nobody_finds_ = false;
  bool acks_are_lost_ = false;
  bool log_is_lost_ = false;
};

TEST_F(VolumeCoreTest, AnIdleWriterExpiresHistoryButNotForItsDowntime) {
  Step(ChangeRetention{{.window_ms = 20'000}});
  const Lsn first = Commit();
  RunTo(cluster_.now + Duration::Seconds(10));
  const Lsn second = Commit();
  EXPECT_EQ(core_->manifest().retained_from, Lsn::None());
  RunTo(cluster_.now + Duration::Seconds(11));
  EXPECT_EQ(core_->manifest().retained_from, first);
  cluster_.now = cluster_.now + Duration::Seconds(200'000);
  OpenAnew(2);
  RunTo(cluster_.now + Duration::Seconds(19));
  EXPECT_EQ(core_->manifest().retained_from, first);
  RunTo(cluster_.now + Duration::Seconds(2));
  EXPECT_EQ(core_->manifest().retained_from, second);
}

TEST_F(VolumeCoreTest, NeitherLogNorTimeExpiresHistoryWhileExpiryIsPaused) {
  Step(ChangeRetention{{.window_ms = 20'000, .log_bytes = 1}});
  core_->PauseExpiryUntil(cluster_.now + Duration::Seconds(60));
  for (int i = 0; i < 3; ++i) Commit();
  RunTo(cluster_.now + Duration::Seconds(50));
  EXPECT_EQ(core_->manifest().retained_from, Lsn::None());
  RunTo(cluster_.now + Duration::Seconds(11));
  EXPECT_EQ(core_->manifest().retained_from, commits_.back());
}

TEST_F(VolumeCoreTest, LooksUpATimeAlongABranch) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  Commit();
  ASSERT_TRUE(GoBack(first).ok());
  Step(Locate{CommitTime(25), core_->epoch()});
  EXPECT_EQ(located_.value().before.value().lsn, second);
  Step(Locate{CommitTime(25)});
  EXPECT_EQ(located_.value().before.value().lsn, first);
}

TEST_F(VolumeCoreTest, FindsCommitsWithoutAWriteQuorum) {
  const Lsn first = Commit();
  Commit();
  VolumeCoreOptions options = Options();
  options.seed = 2;
  core_ = std::make_unique<VolumeCore>(options);
  Step(OpenVolume{});
  for (size_t i = 0; i < 3; ++i)
    Step(quorum::NodeUp{cluster_.roster[i].node, cluster_.roster[i].incarnation});
  RunTo(cluster_.now + Duration::Seconds(3));
  ASSERT_EQ(core_->phase(), VolumeCore::Phase::kReadOnly);
  Step(Locate{CommitTime(15)});
  EXPECT_EQ(located_.value().before.value().lsn, first);
}

TEST_F(VolumeCoreTest, HistoryDoesNotAgeWhileTheWriterHasNoQuorum) {
  Step(ChangeRetention{{.window_ms = 20'000}});
  const Lsn commit = Commit();
  RunTo(cluster_.now + Duration::Seconds(5));
  for (const auto& node : cluster_.roster) Step(quorum::NodeDown{node.node});
  RunTo(cluster_.now + Duration::Seconds(60));
  for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
  RunTo(cluster_.now + Duration::Seconds(14));
  EXPECT_EQ(core_->manifest().retained_from, Lsn::None());
  RunTo(cluster_.now + Duration::Seconds(3));
  EXPECT_EQ(core_->manifest().retained_from, commit);
}

TEST_F(VolumeCoreTest, AWriterEndsWhenAWriteQuorumHasDroppedItsVolume) {
  Commit();
  quorum::Refused unknown;
  unknown.from = cluster_.To(0, core_->epoch());
  unknown.reason = quorum::RefusalReason::kUnknownSegment;
  for (int node = 1; node <= 4; ++node) {
    EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting);
    Step(quorum::NodeAnswered{OpeningCluster::N(node), unknown});
  }
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kFenced);
}

TEST_F(VolumeCoreTest, ASnapshotRenewsItsHoldUntilItUnpins) {
  const Lsn commit = Commit();
  core_ = std::make_unique<VolumeCore>(Options());
  Step(OpenVolume{backtrack::OpenMode::kSnapshot});
  for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
  RunTo(cluster_.now + Duration::Seconds(1));
  VolumeCore::Effects out;
  core_->Pin(commit, cluster_.now, out);
  core_->Unpin(commit, cluster_.now, out);
  RunTo(cluster_.now + Duration::Seconds(1));
  EXPECT_TRUE(holds_.empty());
  core_->Pin(commit, cluster_.now, out);
  EXPECT_FALSE(core_->HoldPins(cluster_.now, out));
  EXPECT_EQ(out.size(), 6U);  // and all are lost
  RunTo(cluster_.now + Duration::Seconds(25));
  EXPECT_TRUE(core_->HoldPins(cluster_.now, out));
  EXPECT_EQ(std::exchange(holds_, {}), std::vector<Lsn>(12, commit));
  core_->Unpin(commit, cluster_.now, out);
  RunTo(cluster_.now + Duration::Seconds(60));
  EXPECT_EQ(holds_, std::vector<Lsn>(6, Lsn::None()));
}

TEST_F(VolumeCoreTest, GoesBackInItsNextEpoch) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  const uint32_t epoch = core_->epoch().number;
  ASSERT_TRUE(GoBack(first).ok());
  EXPECT_EQ(core_->vdl(), first);
  EXPECT_EQ(core_->epoch().number, epoch + 1);
  EXPECT_EQ(ended_.front().forked_at.lsn, first);
  EXPECT_EQ(ended_.front().first_left->lsn, second);
}

TEST_F(VolumeCoreTest, AHiddenLsnIsLocatedOnItsBranch) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  const Lsn third = Commit();
  ASSERT_TRUE(GoBack(first).ok());
  Commit();
  Step(Locate{second});
  ASSERT_TRUE(located_.has_value() && located_->before && located_->after);
  EXPECT_EQ(located_->before->lsn, second);
  EXPECT_EQ(located_->after->lsn, third);
}

// Its writer never hears that the last commit is durable: the opening finds it.
TEST_F(VolumeCoreTest, TheNewestCommitThatIsLeftUndoesABacktrack) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  acks_are_lost_ = true;
  quorum::PageChange change;
  change.page = PageNo(1);
  change.kind = quorum::RecordKind::kNop;
  const std::vector<quorum::PageChange> changes = {change};
  Step(quorum::SubmitMtr{9, changes, CommitTime(90)});
  const Lsn unheard = commits_.back();
  ASSERT_EQ(core_->vdl(), second);
  ASSERT_TRUE(GoBack(first).ok());
  EXPECT_EQ(ended_.front().newest_left, unheard);
  acks_are_lost_ = false;
  ASSERT_TRUE(GoBack(unheard).ok());
  EXPECT_EQ(core_->vdl(), unheard);
  EXPECT_EQ(ended_.front().newest_left, std::nullopt) << "what was left held nothing";
}

// Found by the simulator: each refused backtrack cost two openings.
TEST_F(VolumeCoreTest, ATargetThatCannotBeCostsNoEpoch) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  const EpochId epoch = core_->epoch();
  const auto refuses = [&](const backtrack::ForkTarget& target, const std::string& why) {
    const absl::Status status = GoBack(target);
    EXPECT_TRUE(absl::IsOutOfRange(status)) << status;
    EXPECT_THAT(status.ToString(), HasSubstr(why));
    EXPECT_EQ(core_->epoch(), epoch) << "an opening was made for it";
    EXPECT_EQ(core_->vdl(), second);
  };
  refuses(second.Next(), "on none of its histories");
  refuses(CommitTime(9), absl::StrCat("the first one is LSN ", first.value()));
  refuses(Lsn(), "no commit at or before the target");
  Commit();
}

TEST_F(VolumeCoreTest, WhatIsNotRetainedCostsNoEpoch) {
  quorum::Retention nothing;
  nothing.window_ms = 0;
  Step(ChangeRetention{nothing});
  const Lsn first = Commit();
  for (int i = 0; i < 5; ++i) Commit();
  ASSERT_GT(core_->manifest().retained_from, first) << "nothing was forgotten";
  const EpochId epoch = core_->epoch();
  const absl::Status status = GoBack(first);
  EXPECT_TRUE(absl::IsOutOfRange(status)) << status;
  EXPECT_THAT(status.ToString(), HasSubstr("older than what is retained"));
  EXPECT_EQ(core_->epoch(), epoch);
}

TEST_F(VolumeCoreTest, ABranchIsLookedUpUpToItsEnd) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  ASSERT_TRUE(GoBack(first).ok());
  Commit();
  const EpochId epoch = core_->epoch();
  EXPECT_TRUE(absl::IsOutOfRange(GoBack(second.Next())));
  EXPECT_EQ(core_->epoch(), epoch);
  ASSERT_TRUE(GoBack(second).ok());
  EXPECT_EQ(core_->vdl(), second);
}

TEST_F(VolumeCoreTest, ForwardIntoABranchItsCommitsAreThereAgainUpToTheFork) {
  const Lsn first = Commit();
  const Lsn second = Commit();
  const Lsn third = Commit();
  const Lsn fourth = Commit();
  ASSERT_TRUE(GoBack(first).ok());
  EXPECT_TRUE(core_->IsDurable(first));
  EXPECT_FALSE(core_->IsDurable(second));
  ASSERT_TRUE(GoBack(third).ok());
  EXPECT_TRUE(core_->IsDurable(second));
  EXPECT_TRUE(core_->IsDurable(third));
  EXPECT_FALSE(core_->IsDurable(fourth));
  const Lsn fifth = Commit();
  EXPECT_TRUE(core_->IsDurable(fifth));
  EXPECT_FALSE(core_->IsDurable(fourth)) << "VDL has passed it, on another history";
  ASSERT_TRUE(GoBack(fourth).ok());
  EXPECT_TRUE(core_->IsDurable(fourth));
  EXPECT_FALSE(core_->IsDurable(fifth));
}

// The question is not answered: the opening finds out.
TEST_F(VolumeCoreTest, WithoutAnAnswerTheOpeningLooks) {
  const Lsn first = Commit();
  Commit();
  nobody_finds_ = true;
  ended_.clear();
  Step(Backtrack{first});
  EXPECT_TRUE(core_->going_back());
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting) << "it goes on until it knows";
  Commit();
  RunTo(cluster_.now + VolumeCore::kLookUpPatience);
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kSucceeding);
  nobody_finds_ = false;
  RunTo(cluster_.now + Duration::Seconds(3));
  ASSERT_EQ(ended_.size(), 1u);
  EXPECT_TRUE(ended_.front().status.ok()) << ended_.front().status;
  EXPECT_EQ(core_->vdl(), first);
}

// ---- commit times -------------------------------------------------------------------------------

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kHour = 3600 * kSecond;

class CommitTimes : public VolumeCoreTest {
 protected:
  // By a clock that is wrong by so much: when it was, and what it said.
  struct Made {
    Lsn lsn;
    int64_t right;
  };
  Made CommitWrongBy(int64_t wrong) {
    const int64_t right = kStart + cluster_.now.nanos() / 1000;
    return {CommitAt(CommitTime(right + wrong)), right};
  }
  // How far the commit's time is from the right one.
  int64_t ErrorOf(const Made& made) { return TimeOf(made.lsn).value() - made.right; }
  Lsn NewestAt(int64_t time) {
    located_.reset();
    Step(Locate{CommitTime(time)});
    EXPECT_TRUE(located_.has_value());
    return located_.has_value() && located_->before ? located_->before->lsn : Lsn::None();
  }
  static constexpr int64_t kStart = 1'800'000'000 * kSecond;
};

// A clock that is set back makes the writer follow itself, while one commit is not confirmed.
class Gaps : public CommitTimes {
 protected:
  void FollowItself(bool& is_lost) {
    core_->FenceAtAGap();
    CommitWrongBy(kHour);
    CommitWrongBy(0);
    is_lost = true;
    Submit();
    RunTo(cluster_.now + CommitClock::kMoment);
    Submit();
    ASSERT_EQ(core_->phase(), VolumeCore::Phase::kDraining);
    RunTo(cluster_.now + VolumeCore::kDrainPatience + Duration::Seconds(1));
  }
  void Submit() {
    quorum::PageChange change;
    change.page = PageNo(1);
    change.kind = quorum::RecordKind::kNop;
    const std::vector<quorum::PageChange> changes = {change};
    Step(quorum::SubmitMtr{commits_.size() + 1, changes,
                           CommitTime(kStart + cluster_.now.nanos() / 1000)});
  }
};

TEST_F(Gaps, AnEpochThatCutsOffACommitFencesAGaplessWriter) {
  ASSERT_NO_FATAL_FAILURE(FollowItself(log_is_lost_));
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kFenced);
  EXPECT_THAT(core_->reason(), HasSubstr("dropped commits"));
  EXPECT_FALSE(core_->IsDurable(commits_.back()));
}

TEST_F(Gaps, AnEpochThatFindsEveryCommitLetsItGoOn) {
  ASSERT_NO_FATAL_FAILURE(FollowItself(acks_are_lost_));
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting);
  EXPECT_TRUE(core_->IsDurable(commits_.back()));
}

TEST_F(Gaps, AWriterThatStartedReadOnlyIsFencedIfTheVolumeChanged) {
  const Lsn cached = Commit();
  VolumeCoreOptions options = Options();
  options.seed = 2;
  core_ = std::make_unique<VolumeCore>(options);
  core_->FenceAtAGap();
  Step(OpenVolume{});
  const auto connect = [&](size_t i) {
    Step(quorum::NodeUp{cluster_.roster[i].node, cluster_.roster[i].incarnation});
  };
  for (size_t i = 0; i < 3; ++i) connect(i);
  RunTo(cluster_.now + Duration::Seconds(3));
  ASSERT_EQ(core_->phase(), VolumeCore::Phase::kReadOnly);
  ASSERT_EQ(core_->vdl(), cached);

  // It is paused while another writer commits and exits.
  auto paused = std::move(core_);
  OpenAnew(3);
  Commit();
  cluster_.now = cluster_.now + Duration::Seconds(10);
  core_ = std::move(paused);
  connect(3);
  RunTo(cluster_.now + Duration::Seconds(1));
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kFenced);
  EXPECT_THAT(core_->reason(), HasSubstr("waited for a write quorum"));
}

TEST_F(CommitTimes, ATimeNamesOneCommit) {
  EXPECT_EQ(TimeOf(CommitAt(CommitTime(500))), CommitTime(500));
  EXPECT_EQ(TimeOf(CommitAt(CommitTime(500))), CommitTime(501));
  EXPECT_EQ(TimeOf(CommitAt(CommitTime(3))), CommitTime(502));
  EXPECT_EQ(TimeOf(CommitAt(CommitTime(600))), CommitTime(600));
}

TEST_F(CommitTimes, AClockThatWasAheadForAMomentLeavesNoTraceInLaterTimes) {
  const Made before = CommitWrongBy(0);
  const Made ahead = CommitWrongBy(kHour);
  const Made after = CommitWrongBy(0);
  EXPECT_EQ(ErrorOf(ahead), kHour);
  EXPECT_EQ(core_->phase(), VolumeCore::Phase::kWriting);
  EXPECT_LT(std::abs(ErrorOf(after)), kSecond);
  EXPECT_EQ(NewestAt(before.right), before.lsn);
  EXPECT_EQ(NewestAt(TimeOf(after.lsn).value()), after.lsn);
  EXPECT_EQ(NewestAt(TimeOf(after.lsn).value() - 1), before.lsn) << "whatever the one between says";
}

TEST_F(CommitTimes, AClockThatIsBehindForAMomentIsNotFollowed) {
  CommitWrongBy(0);
  const EpochId epoch = core_->epoch();
  const Made behind = CommitWrongBy(-kHour);
  const Made after = CommitWrongBy(0);
  EXPECT_LT(std::abs(ErrorOf(behind)), kSecond);
  EXPECT_LT(std::abs(ErrorOf(after)), kSecond);
  EXPECT_EQ(core_->epoch(), epoch);
}

// It was wrong when the writer began, and is set right now.
TEST_F(CommitTimes, AClockThatIsSetBackForGoodIsFollowed) {
  CommitWrongBy(kHour);
  EXPECT_GT(ErrorOf(CommitWrongBy(0)), kHour - kSecond) << "nobody knows yet which one is right";
  RunTo(cluster_.now + CommitClock::kMoment);
  const Made after = CommitWrongBy(0);
  EXPECT_LT(std::abs(ErrorOf(after)), kSecond);
  EXPECT_EQ(NewestAt(after.right + kSecond), after.lsn);
}

TEST_F(CommitTimes, AWriterAfterOneWhoseClockWasAheadHasTheRightTime) {
  const Made before = CommitWrongBy(0);
  OpenAnew(2);
  CommitWrongBy(kHour);
  OpenAnew(3);
  const Made after = CommitWrongBy(0);
  EXPECT_LT(std::abs(ErrorOf(after)), kSecond);
  EXPECT_EQ(NewestAt(before.right), before.lsn);
  EXPECT_EQ(NewestAt(after.right + kSecond), after.lsn);
}

// A machine without a battery begins in 1970, until somebody tells it the time.
TEST_F(CommitTimes, AClockBeforeAllThatTheVolumeRemembersIsNotFollowedAtOnce) {
  const Made before = CommitWrongBy(0);
  OpenAnew(2);
  const Made lost = CommitWrongBy(-kStart);
  EXPECT_LT(std::abs(ErrorOf(lost)), kSecond);
  const Made found = CommitWrongBy(0);
  EXPECT_LT(std::abs(ErrorOf(found)), kSecond);
  EXPECT_EQ(NewestAt(before.right), before.lsn);
}

}  // namespace
}  // namespace hexad::compute
