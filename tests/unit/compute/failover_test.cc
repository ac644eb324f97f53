#include "compute/failover/core/failover.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "backtrack/live_writer.h"

namespace hexad::compute {
namespace {

PeerRole HealthyWriter(std::vector<ServedVolume> volumes) {
  return {.healthy = true, .volumes = std::move(volumes)};
}

TEST(FailoverRoles, TheFirstCommonVolumeDecidesBetweenTwoWriters) {
  const std::vector<ServedVolume> one = {{"a", TimelineId(1), 5}, {"b", TimelineId(2), 1}};
  const std::vector<ServedVolume> other = {{"a", TimelineId(1), 4}, {"b", TimelineId(2), 9}};
  EXPECT_TRUE(IsReplacedBy(other, HealthyWriter(one)));
  EXPECT_FALSE(IsReplacedBy(one, HealthyWriter(other)));
}

TEST(FailoverRoles, NeitherAnotherTimelineNorAnUnopenedVolumeReplacesAWriter) {
  EXPECT_FALSE(IsReplacedBy({{"a", TimelineId(1), 1}}, HealthyWriter({{"a", TimelineId(2), 9}})));
  EXPECT_FALSE(IsReplacedBy({{"a", TimelineId(1), 1}}, HealthyWriter({ServedVolume{"a"}})));
}

TEST(FailoverRoles, AFencedWriterYieldsOnlyToAHealthyOne) {
  const std::vector<ServedVolume> fenced = {{"a", TimelineId(1), 1, true, /*fenced=*/true}};
  PeerRole peer = HealthyWriter({{"b", TimelineId(2), 1}});
  EXPECT_TRUE(IsReplacedBy(fenced, peer));
  peer.healthy = false;
  EXPECT_FALSE(IsReplacedBy(fenced, peer));
}

TEST(FailoverRoles, TheLowestStandbyThatReachesTheNodesGoesFirst) {
  PeerRole standby{.standby = true, .reaches_nodes = true};
  EXPECT_TRUE(YieldsTo("b", {{"a", standby}}));
  EXPECT_FALSE(YieldsTo("a", {{"b", standby}}));
  standby.reaches_nodes = false;
  EXPECT_FALSE(YieldsTo("b", {{"a", standby}}));
  standby.taking_over = true;
  EXPECT_TRUE(YieldsTo("a", {{"b", standby}})) << "a running takeover is not disturbed";
}

// The standby s2, which follows the writer w of the volumes a and b. Each request takes 1 ms.
class FailoverTest : public testing::Test {
 protected:
  FailoverTest() {
    peers_["w"] = HealthyWriter({{"a", TimelineId(1), 1}, {"b", TimelineId(2), 1}});
    RunFor(10);
  }

  void RunFor(int64_t millis) {
    for (int64_t i = 0; i < millis; ++i) {
      now_ = now_ + Duration::Millis(1);
      Failover::Effects effects;
      core_.Step(input_, now_, effects);
      core_.CheckInvariants();
      input_ = Failover::Tick{};
      if (!effects.request.has_value()) continue;
      input_ = std::visit([this](const auto& request) { return Reply(request); }, *effects.request);
    }
  }

  Failover::Input Reply(const Failover::WatchWriter& watch) {
    ++watches_;
    Failover::WriterWatched watched;
    if (peers_.contains(watch.id)) watched.role = peers_.at(watch.id);
    return watched;
  }
  Failover::Input Reply(const Failover::AskPeers&) { return Failover::PeersAsked{peers_}; }
  Failover::Input Reply(const Failover::CheckVolume& check) {
    checked_ += check.volume.name;
    return Failover::VolumeChecked{check_errors_[check.volume.name]};
  }
  Failover::Input Reply(const Failover::TakeOver& takeover) {
    own_ = takeover.volumes;
    if (own_.empty()) return Failover::TakeoverEnded{absl::OkStatus()};
    opened_ += own_.front().name;
    return Failover::TakeoverEnded{open_errors_[own_.front().name]};
  }
  Failover::Input Reply(const Failover::SampleVolumes&) {
    if (storage_responds_) ++progress_.received;
    return Failover::VolumesSampled{own_, progress_};
  }
  Failover::Input Reply(const Failover::StepDown& step_down) {
    successor_ = step_down.successor;
    return Failover::SteppedDown{};
  }

  void KillWriter() {
    peers_.erase("w");
    RunFor(10);
  }
  bool IsHealthy() const { return now_ < core_.report().healthy_until; }

  Failover core_{Failover::Options{"s2", {"a"}}};
  Failover::Input input_;
  Instant now_;
  PeerRoles peers_;
  std::map<std::string, absl::Status> check_errors_;
  std::map<std::string, absl::Status> open_errors_;
  bool storage_responds_ = true;
  Failover::Progress progress_;
  std::vector<ServedVolume> own_;
  std::string checked_;
  std::string opened_;
  std::string successor_;
  int watches_ = 0;
};

TEST_F(FailoverTest, SendsNothingToStorageWhileTheWriterIsHealthy) {
  RunFor(10'000);
  EXPECT_EQ(checked_ + opened_, "");
  EXPECT_EQ(core_.report().followed.size(), 2u);
}

TEST_F(FailoverTest, TakesAllVolumesOfADeadWriterAtOnce) {
  KillWriter();
  EXPECT_FALSE(core_.is_standby());
  EXPECT_EQ(opened_, "a");
  EXPECT_EQ(own_.size(), 2u);
}

TEST_F(FailoverTest, GivesAnUnhealthyWriterTimeToRecoverAfterTheNodesReturn) {
  peers_["w"].healthy = false;
  check_errors_["a"] = check_errors_["b"] = absl::UnavailableError("no quorum");
  RunFor(10'000);
  EXPECT_FALSE(core_.report().reaches_nodes);
  check_errors_.clear();
  RunFor(1'900);
  EXPECT_EQ(opened_, "");
  RunFor(200);
  EXPECT_EQ(opened_, "a");
}

TEST_F(FailoverTest, WatchesAnUnhealthyWriterThatRespondsWithoutABackoff) {
  peers_["w"].healthy = false;
  open_errors_["a"] = backtrack::LiveWriterError("held");
  for (const absl::Status& nodes : {absl::OkStatus(), absl::UnavailableError("no quorum")}) {
    check_errors_["a"] = check_errors_["b"] = nodes;
    for (int millis = 0; millis < 5'000; millis += 10) {
      watches_ = 0;
      RunFor(10);
      ASSERT_GT(watches_, 0) << millis << " ms, " << nodes;
    }
  }
}

TEST_F(FailoverTest, WaitsForALowerStandbyUntilThatLosesTheNodes) {
  peers_["s1"] = PeerRole{.standby = true, .reaches_nodes = true};
  KillWriter();
  RunFor(5'000);
  EXPECT_EQ(opened_, "");
  peers_["s1"].reaches_nodes = false;
  RunFor(300);
  EXPECT_EQ(opened_, "a");
}

TEST_F(FailoverTest, TakesNoVolumeFromAnUnreachableLiveWriter) {
  open_errors_["a"] = backtrack::LiveWriterError("held");
  peers_.clear();
  RunFor(5'000);
  EXPECT_TRUE(core_.is_standby());
  EXPECT_GT(std::ranges::count(opened_, 'a'), 1);
  EXPECT_EQ(std::ranges::count(opened_, 'b'), 0);
}

TEST_F(FailoverTest, AVolumeThatFailsToOpenDoesNotBlockTheOthers) {
  open_errors_["a"] = absl::UnavailableError("no quorum");
  KillWriter();
  RunFor(100);
  EXPECT_EQ(opened_, "ab");
  EXPECT_EQ(own_.size(), 2u);
}

TEST_F(FailoverTest, ChecksASkippedVolumeAgain) {
  check_errors_["a"] = absl::UnavailableError("no quorum");
  KillWriter();
  EXPECT_EQ(checked_, "aba");
  EXPECT_EQ(opened_, "b");
}

TEST_F(FailoverTest, BecomesTheWriterEvenIfAllVolumesWereDropped) {
  check_errors_["a"] = check_errors_["b"] = absl::NotFoundError("dropped");
  KillWriter();
  EXPECT_FALSE(core_.is_standby());
  EXPECT_TRUE(own_.empty());
}

TEST_F(FailoverTest, AWriterIsUnhealthyWhileACommitIsStuck) {
  KillWriter();
  RunFor(5'000);
  EXPECT_TRUE(IsHealthy());
  progress_.last_issued = Lsn(7);
  RunFor(1'600);
  EXPECT_FALSE(IsHealthy());
  progress_.vdl = Lsn(7);
  RunFor(600);
  EXPECT_TRUE(IsHealthy());
}

TEST_F(FailoverTest, APartitionedWriterStepsDownOnlyForAHigherEpoch) {
  KillWriter();
  storage_responds_ = false;
  peers_["s1"] = HealthyWriter({{"a", TimelineId(1), 1}});
  RunFor(5'000);
  EXPECT_FALSE(IsHealthy());
  EXPECT_FALSE(core_.is_standby());
  peers_["s1"].volumes.front().epoch = 2;
  RunFor(600);
  EXPECT_TRUE(core_.is_standby());
  EXPECT_EQ(successor_, "s1");
}

}  // namespace
}  // namespace hexad::compute
