// What a compute remembers of its volumes: seconds of commits, refilled segments, epochs.
#include "compute/host/volume_watch.h"

#include <gmock/gmock.h>

#include "tests/unit/idle_volume.h"

namespace hexad::compute {
namespace {

using testing::IsEmpty;

constexpr TimelineId kTimeline(7);
const PgId kPg(1);

Instant At(int64_t ms) { return Instant() + Duration::Millis(1'000'000 + ms); }
CommitTime Wall(int64_t ms) { return CommitTime(ms * 1'000); }

// Epoch 1 wrote 1 to 900, epoch 2 what follows 10,000,901.
quorum::PgPath TwoEpochs() {
  return {
      .path =
          quorum::Path::FromSteps(
              {{.timeline = kTimeline, .epoch = {1, 1}, .first_lsn = Lsn(1), .last_lsn = Lsn(900)},
               {.timeline = kTimeline,
                .epoch = {2, 1},
                .first_lsn = Lsn(10'000'901),
                .last_lsn = Lsn::Max()}})
              .value(),
      .branches = {}};
}

class WatchedVolume : public unit::IdleVolume {
 public:
  WatchedVolume() {
    status_.name = "main";
    status_.mode = VolumeMode::kReadWrite;
    status_.epoch = {2, 1};
    status_.history = TwoEpochs();
    quorum::PgDescription pg;
    pg.pg = kPg;
    pg.last_lsn = Lsn(10'000'901);
    for (const char* node : {"n1", "n2"}) {
      quorum::PgDescription::MemberState member;
      member.node = NodeId(node);
      member.scl = pg.last_lsn;
      member.up = member.begun = true;
      pg.members.push_back(member);
    }
    status_.pgs = {pg};
  }
  VolumeStatus Status() const override { return status_; }
  VolumeStatistics Statistics() const override { return statistics_; }

  quorum::PgDescription& pg() { return status_.pgs[0]; }
  quorum::PgDescription::MemberState& n1() { return pg().members[0]; }
  void Write(uint64_t last) {
    pg().last_lsn = Lsn(last);
    pg().members[1].scl = Lsn(last);
  }

  VolumeStatus status_;
  VolumeStatistics statistics_;
};

class Watch : public testing::Test {
 protected:
  void Look(int64_t ms) { watch_.Look({{"main", volume_}}, At(ms), Wall(ms)); }
  v1::VolumeState Described() {
    v1::VolumeState described;
    described.set_name("main");
    described.set_timeline(kTimeline.value());
    v1::PgState* pg = described.add_pgs();
    pg->set_pg(kPg.value());
    pg->add_segments()->set_node("n1");
    for (const uint32_t epoch : {1, 2}) {
      v1::HistoryStep* step = described.mutable_history()->add_steps();
      step->set_epoch_number(epoch);
      step->set_timeline(kTimeline.value());
    }
    watch_.AddTo(volume_->status_, described);
    return described;
  }
  v1::SegmentRefill N1() { return Described().pgs(0).segments(0).refill(); }

  std::shared_ptr<WatchedVolume> volume_ = std::make_shared<WatchedVolume>();
  VolumeWatch watch_;
};

TEST_F(Watch, ASecondHasItsOwnCommitsAndTellsLatenciesApart) {
  Look(0);
  for (int i = 0; i < 20'000; ++i) {
    volume_->statistics_.commit_us.Add(i < 19'000 ? 1'200 : 1'900);
    volume_->statistics_.ack_us[3].Add(1'100);
  }
  Look(500);  // too early
  EXPECT_THAT(watch_.SecondsAfter("main", 0), IsEmpty());
  Look(2'000);
  Look(3'000);  // nothing was committed
  volume_->statistics_.commit_us.Add(50);
  volume_->status_.epoch.number = 3;
  Look(4'100);
  const std::vector<CommitSecond> seconds = watch_.SecondsAfter("main", 0);
  ASSERT_EQ(seconds.size(), 2u);
  EXPECT_EQ(seconds[0].t_ms, 2'000);
  EXPECT_EQ(seconds[0].commits, 10'000u) << "a second, of 20,000 in two";
  EXPECT_NEAR(static_cast<double>(seconds[0].p50_us), 1'200, 36);
  EXPECT_NEAR(static_cast<double>(seconds[0].p99_us), 1'900, 57);
  EXPECT_NEAR(static_cast<double>(seconds[0].rank_us[3]), 1'100, 33);
  EXPECT_EQ(seconds[0].rank_us[4], 0u);
  EXPECT_EQ(seconds[1].p99_us, 50u);
  EXPECT_EQ(seconds[1].epoch, 3u);
  EXPECT_EQ(watch_.SecondsAfter("main", 2'000).size(), 1u);
  EXPECT_THAT(watch_.SecondsAfter("other", 0), IsEmpty());
}

TEST_F(Watch, AVolumeThatIsOpenedAnewCountsFromNothing) {
  for (int i = 0; i < 100; ++i) volume_->statistics_.commit_us.Add(5);
  Look(0);
  volume_ = std::make_shared<WatchedVolume>();
  volume_->statistics_.commit_us.Add(5);
  Look(1'000);
  const std::vector<CommitSecond> seconds = watch_.SecondsAfter("main", -1);
  ASSERT_EQ(seconds.size(), 2u);
  EXPECT_EQ(seconds[0].commits, 100u);
  EXPECT_EQ(seconds[1].commits, 1u);
}

TEST_F(Watch, AnHourIsKept) {
  for (int64_t second = 0; second < 4'000; ++second) {
    volume_->statistics_.commit_us.Add(5);
    Look(second * 1'000);
  }
  const std::vector<CommitSecond> seconds = watch_.SecondsAfter("main", -1);
  ASSERT_EQ(seconds.size(), CommitSeconds::kKept);
  EXPECT_EQ(seconds.back().t_ms, 3'999'000);
}

// What no epoch used lies between 900 and 10,000,901: it is not missing.
TEST_F(Watch, WhatIsMissingIsCountedInRecords) {
  const quorum::Path& path = volume_->status_.history->path;
  EXPECT_EQ(RecordsBetween(path, Lsn(890), Lsn(10'000'905)), 15u);
  EXPECT_EQ(RecordsBetween(path, Lsn(0), Lsn(10'000'901)), 901u);
  EXPECT_EQ(RecordsBetween(path, Lsn(10'000'903), Lsn(10'000'905)), 2u);
  EXPECT_EQ(RecordsBetween(path, Lsn(905), Lsn(905)), 0u);
  volume_->n1().scl = Lsn(895);
  EXPECT_EQ(LackingRecords(volume_->status_, volume_->pg(), volume_->n1()), 6u);
  volume_->n1().scl = Lsn::None();
  volume_->n1().begun = false;
  EXPECT_EQ(LackingRecords(volume_->status_, volume_->pg(), volume_->n1()), std::nullopt);
}

TEST_F(Watch, ASegmentThatCameBackIsFilledAgain) {
  Look(0);
  EXPECT_FALSE(Described().pgs(0).segments(0).has_refill());
  volume_->n1().up = volume_->n1().begun = false;
  Look(200);
  volume_->Write(10'001'001);
  Look(1'200);
  EXPECT_FALSE(Described().pgs(0).segments(0).has_refill()) << "it is away";
  volume_->n1().up = volume_->n1().begun = true;
  volume_->n1().scl = Lsn(10'000'961);
  Look(1'400);
  EXPECT_EQ(N1().records(), 100u);
  EXPECT_EQ(N1().left(), 40u);
  EXPECT_EQ(N1().began_ms(), 1'400);
  EXPECT_EQ(N1().ended_ms(), 0);
  volume_->Write(10'001'100);  // what came since is no matter of it
  volume_->n1().scl = Lsn(10'001'050);
  Look(1'600);
  EXPECT_EQ(N1().left(), 0u);
  EXPECT_EQ(N1().ended_ms(), 1'600);
}

TEST_F(Watch, ASegmentThatGotItsFirstRecordsAndLeftBetweenTwoLooksIsFilledAgain) {
  volume_->n1().scl = Lsn::None();
  Look(0);
  volume_->n1().scl = Lsn(10'000'901);
  volume_->n1().up = volume_->n1().begun = false;
  Look(200);
  volume_->Write(10'000'911);
  volume_->n1().up = volume_->n1().begun = true;
  volume_->n1().scl = Lsn(10'000'911);
  Look(1'400);
  EXPECT_EQ(N1().records(), 10u);
  EXPECT_EQ(N1().ended_ms(), 1'400);
}

TEST_F(Watch, AProcessThatHungIsFilledAsWell) {
  Look(0);
  volume_->Write(10'000'951);
  for (int64_t ms = 200; ms <= 3'000; ms += 200) Look(ms);
  volume_->n1().scl = Lsn(10'000'911);
  Look(3'200);
  EXPECT_EQ(N1().records(), 50u);
  EXPECT_EQ(N1().left(), 40u);
}

// Under load every segment is a little behind, and a new epoch ends all streams for a moment.
TEST_F(Watch, ASegmentThatIsAMomentBehindWasNotAway) {
  Look(0);
  for (int64_t i = 1; i < 20; ++i) {
    volume_->Write(10'000'901 + static_cast<uint64_t>(i) * 100);
    volume_->n1().up = i != 10;
    if (volume_->n1().up) volume_->n1().scl = Lsn(volume_->pg().last_lsn.value() - 50);
    Look(i * 200);
  }
  EXPECT_FALSE(Described().pgs(0).segments(0).has_refill());
}

TEST_F(Watch, EpochsHaveTheirBeginning) {
  volume_->status_.epoch_began = Wall(650);
  Look(700);
  volume_->status_.epoch.number = 3;
  volume_->status_.epoch_began = Wall(850);
  Look(900);
  const v1::VolumeState described = Described();
  EXPECT_EQ(described.history().steps(0).began_ms(), 0) << "it began before this process";
  EXPECT_EQ(described.history().steps(1).began_ms(), 650);
}

TEST_F(Watch, AnEpochHasTheSameBeginningBeforeAndAfterTheNextLook) {
  volume_->status_.epoch_began = Wall(650);
  EXPECT_EQ(Described().history().steps(1).began_ms(), 650);
  Look(700);
  EXPECT_EQ(Described().history().steps(1).began_ms(), 650);
}

}  // namespace
}  // namespace hexad::compute
