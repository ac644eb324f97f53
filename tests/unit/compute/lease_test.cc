// A lease holder and its successors against six real node cores, in virtual time.
#include "quorum/lease.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "backtrack/live_writer.h"
#include "compute/core/user_error.h"
#include "compute/failover/core/lease_holder.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::compute {
namespace {

class LeaseTest : public testing::Test {
 protected:
  using Nodes = std::vector<int>;
  static constexpr Duration kLength = Duration::Seconds(5);

  // Opens the first epoch on nodes that have run for a while. No renewal is delivered yet.
  void Hold(LeaseRenewal renewal, bool sealed = false) {
    epoch_ = backtrack::OpenWith(cluster_, quorum::MakeClaimant(1, kLength), all_).start.epoch;
    Pass(Duration::Seconds(60));
    holder_.emplace("v", LeaseOptions{kLength, renewal});
    for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
    Step(LeaseEpoch{cluster_.named.timeline, epoch_, sealed, cluster_.Pg(0)});
  }
  void HoldRenewed() {
    Hold(LeaseRenewal::kContinuous);
    Deliver(all_);
  }
  void Step(const LeaseHolder::Input& input) {
    LeaseHolder::Effects effects;
    holder_->Step(input, cluster_.now, effects);
    if (!effects.sends.empty()) round_ = effects.sends;
    for (const auto& callback : effects.callbacks) callback();
  }
  // Delivers the newest round to these nodes, and their responses after `delay`.
  void Deliver(const Nodes& nodes, Duration delay = Duration()) {
    std::vector<quorum::NodeAnswered> responses;
    responses.reserve(nodes.size());
    for (const int node : nodes) {
      const quorum::Send& send = round_.at(node - 1);
      responses.push_back({send.node, cluster_.Ask(node, send.request).at(0)});
    }
    Pass(delay);
    for (const quorum::NodeAnswered& response : responses) Step(response);
  }
  void StartRead() {
    read_.reset();
    Step(
        ConfirmLease{Duration::Seconds(1), [this](const absl::Status& status) { read_ = status; }});
  }
  void ReturnAt(int node, EpochId epoch) {
    cluster_.Ask(node, quorum::Poll{cluster_.To(0, epoch), 0, true, quorum::LeaseAction::kReturn});
  }
  // Virtual milliseconds until the volume is open.
  int64_t Finish(backtrack::OpeningDrive& drive) {
    const Instant start = cluster_.now;
    drive.Run();
    EXPECT_TRUE(drive.opened.has_value()) << drive.opening().Describe();
    EXPECT_FALSE(drive.read_only.has_value());
    return (cluster_.now - start).millis();
  }
  int64_t Succeed(const backtrack::OpeningOptions& options) {
    backtrack::OpeningDrive drive(cluster_, options);
    return Finish(drive.Up(all_));
  }
  void Pass(Duration time) { cluster_.now = cluster_.now + time; }
  int64_t RemainingMs() const { return (holder_->state().deadline - cluster_.now).millis(); }

  const Nodes all_ = {1, 2, 3, 4, 5, 6};
  backtrack::OpeningCluster cluster_;
  EpochId epoch_;
  std::optional<LeaseHolder> holder_;
  std::vector<quorum::Send> round_;
  std::optional<absl::Status> read_;
};

TEST_F(LeaseTest, AnEpochDeclaresItsLength) {
  for (const uint64_t entropy : {uint64_t{0}, ~uint64_t{0}, quorum::MakeClaimant(7, kLength)}) {
    for (Duration length; length <= kLength; length = length + quorum::kLeaseUnit) {
      const EpochId epoch{1, quorum::MakeClaimant(entropy, length)};
      EXPECT_EQ(quorum::LeaseLengthOf(epoch).millis(), length.millis());
    }
  }
  for (const int ms : {-50, 70, 5050})
    EXPECT_FALSE(quorum::IsValidLeaseLength(Duration::Millis(ms)));
}

TEST_F(LeaseTest, RunsFromTheSendTimeThatAWriteQuorumEchoed) {
  Hold(LeaseRenewal::kContinuous);
  Deliver({1, 2, 3, 3});
  EXPECT_LT(RemainingMs(), 0);
  Deliver({4}, Duration::Seconds(2));
  EXPECT_EQ(RemainingMs(), 2500);
}

TEST_F(LeaseTest, OnDemandIsIdleWithoutReadsAndNeedsAReadQuorum) {
  Hold(LeaseRenewal::kOnDemand);
  EXPECT_TRUE(round_.empty());
  StartRead();
  Deliver({1, 2});
  EXPECT_FALSE(read_.has_value());
  Deliver({3});
  EXPECT_TRUE(read_.value().ok());
  StartRead();
  EXPECT_TRUE(read_.value().ok());
  EXPECT_EQ(holder_->NextDeadline(), Instant::Never());
}

TEST_F(LeaseTest, AReplacedWriterServesNoRead) {
  Hold(LeaseRenewal::kOnDemand);
  EXPECT_EQ(Succeed(cluster_.Options(2)), 0);
  StartRead();
  Deliver(all_, Duration::Millis(1));
  Pass(Duration::Seconds(1));
  Step(LeaseTick{});
  EXPECT_EQ(UserErrorOf(read_.value()), UserError::kRetry);
}

TEST_F(LeaseTest, AnEpochThatHasNotBegunConfirmsEachRead) {
  Hold(LeaseRenewal::kOnDemand, /*sealed=*/true);
  StartRead();
  Deliver({1, 2, 3}, Duration::Millis(1));
  EXPECT_TRUE(read_.value().ok());
  StartRead();
  EXPECT_FALSE(read_.has_value());
}

TEST_F(LeaseTest, ANewEpochDoesNotConfirmAReadOfASealedOne) {
  Hold(LeaseRenewal::kOnDemand, /*sealed=*/true);
  Succeed(cluster_.Options(2));
  StartRead();
  epoch_ = backtrack::OpenWith(cluster_, epoch_.claimant, all_).start.epoch;
  Step(LeaseEpoch{cluster_.named.timeline, epoch_, /*sealed=*/false, cluster_.Pg(0)});
  Deliver(all_);
  EXPECT_EQ(UserErrorOf(read_.value()), UserError::kRetry);
}

TEST_F(LeaseTest, ASuccessorWaitsUntilAWriteQuorumHasExpired) {
  Hold(LeaseRenewal::kOnDemand);
  StartRead();
  Deliver({4, 5, 6}, Duration::Millis(500));
  EXPECT_EQ(Succeed(cluster_.Options(2)), 4500);
  EXPECT_EQ(Succeed(cluster_.Options(3)), 0) << "the second epoch has no lease";
}

TEST_F(LeaseTest, ASuccessorThatNeverServedCannotReturnTheLease) {
  HoldRenewed();
  const EpochId second{2, quorum::MakeClaimant(2, quorum::kLeaseUnit)};
  backtrack::OpeningDrive crashes(cluster_, cluster_.Options(second.claimant));
  crashes.Up(all_).Run(nullptr, Duration::Seconds(1));
  for (const int node : all_) ReturnAt(node, second);
  EXPECT_EQ(Succeed(cluster_.Options(3)), 4000);
}

TEST_F(LeaseTest, AReturnToOneMemberEndsAWaitThatHasStarted) {
  HoldRenewed();
  backtrack::OpeningDrive drive(cluster_, cluster_.Options(2));
  drive.Up(all_).Run(nullptr, Duration::Seconds(1));
  ASSERT_FALSE(drive.Ended());
  ReturnAt(6, epoch_);
  EXPECT_LE(Finish(drive), 25);
}

TEST_F(LeaseTest, PassesToTheHoldersNextEpoch) {
  HoldRenewed();
  backtrack::OpeningOptions own = cluster_.Options(quorum::MakeClaimant(2, kLength));
  own.previous = epoch_;
  EXPECT_EQ(Succeed(own), 0);
  for (const int node : all_) ReturnAt(node, epoch_);  // names an outdated epoch
  EXPECT_EQ(Succeed(cluster_.Options(3)), 5000);
}

TEST_F(LeaseTest, AStandbyDoesNotOutbidAWaitingSuccessorUntilThatDies) {
  HoldRenewed();
  backtrack::OpeningDrive waiting(cluster_, cluster_.Options(2));
  waiting.Up(all_).Run(nullptr, Duration::Seconds(1));
  backtrack::OpeningOptions standby = cluster_.Options(3);
  standby.mode = backtrack::OpenMode::kAutomatic;
  backtrack::OpeningDrive refused(cluster_, standby);
  refused.Up(all_).Run();
  EXPECT_TRUE(backtrack::IsLiveWriter(refused.failed.value()));
  Pass(Duration::Seconds(1));
  EXPECT_EQ(Succeed(standby), 3000);
}

// The standby would wait for the successor's lease, which nobody returns.
TEST_F(LeaseTest, AStandbyDoesNotOutbidASuccessorBeforeItsFirstHeartbeat) {
  backtrack::OpeningOptions standby = cluster_.Options(3);
  standby.mode = backtrack::OpenMode::kAutomatic;
  const auto is_refused = [&] {
    backtrack::OpeningDrive drive(cluster_, standby);
    drive.Up(all_).Run();
    return drive.failed.has_value() && backtrack::IsLiveWriter(*drive.failed);
  };
  const uint64_t claimant = quorum::MakeClaimant(2, kLength);
  for (const int node : all_) cluster_.Ask(node, quorum::Seal{cluster_.To(0, {1, claimant})});
  EXPECT_TRUE(is_refused()) << "it has sealed";
  backtrack::OpenWith(cluster_, claimant, all_);
  EXPECT_TRUE(is_refused()) << "it has begun";
  Pass(Duration::Millis(250));
  EXPECT_FALSE(is_refused()) << "it has died";
}

TEST_F(LeaseTest, OlderNodesEchoAndCauseAFullWait) {
  const auto strip = [](quorum::SegmentRequest request) {
    if (auto* poll = std::get_if<quorum::Poll>(&request)) poll->lease = quorum::LeaseAction::kNone;
    return request;
  };
  Hold(LeaseRenewal::kContinuous);
  for (quorum::Send& send : round_) send.request = strip(send.request);
  Deliver(all_, Duration::Seconds(1));
  EXPECT_EQ(RemainingMs(), 3500);
  backtrack::OpeningDrive drive(cluster_, cluster_.Options(2));
  drive.Through(
      [&](const quorum::Send& send) { return cluster_.Ask(send.node, strip(send.request)); });
  EXPECT_EQ(Finish(drive.Up(all_)), 5000);
}

}  // namespace
}  // namespace hexad::compute
