#include "servers/supervisor_core.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

namespace hexad::servers {
namespace {

class Supervision : public testing::Test {
 protected:
  using Action = SupervisorCore::Action;
  using Exit = SupervisorCore::Exit;
  using Holder = ServerObservation::Holder;
  using Time = SupervisorCore::Time;
  static constexpr int64_t kNever = -1;

  // Returns the milliseconds until the next action, which must be `expected`, or kNever after an hour.
  int64_t Until(Action expected, Time limit = std::chrono::hours(1)) {
    for (const Time began = now_; now_ - began < limit; now_ += Time(50)) {
      const Action action = core_.Step(seen_, now_);
      if (action == Action::kNone) continue;
      EXPECT_EQ(action, expected);
      return (now_ - began).count();
    }
    return kNever;
  }
  void Observe(ServerHealth health) {
    seen_.holder = Holder::kUs;
    seen_.run_generation = seen_.generation;
    seen_.health = health;
    seen_.has_served = health == ServerHealth::kServing;
    EXPECT_EQ(core_.Step(seen_, now_), Action::kNone);
  }
  Exit Exited(bool refused = false) {
    seen_.holder = Holder::kNobody;
    return core_.Exited(now_, refused);
  }

  SupervisorCore core_;
  ServerObservation seen_{.generation = 1, .should_run = true};
  Time now_{1'000'000};
};

TEST_F(Supervision, RestartsACrashedServer) {
  Observe(ServerHealth::kServing);
  EXPECT_EQ(Until(Action::kNone), kNever);
  EXPECT_EQ(core_.phase(), ServerPhase::kServing);
  EXPECT_EQ(Exited(), Exit::kCrashed);
  EXPECT_EQ(Until(Action::kStart), 0);
  for (int crash = 0; crash < 100; ++crash) {
    Observe(ServerHealth::kServing);
    Exited();
    EXPECT_EQ(Until(Action::kStart), 250);
  }
}

TEST_F(Supervision, BacksOffUntilAStartSucceeds) {
  for (const int64_t delay : {250, 500, 1'000, 2'000, 4'000, 8'000, 16'000, 30'000, 30'000}) {
    Observe(ServerHealth::kSilent);
    EXPECT_EQ(Exited(), Exit::kStartFailed);
    EXPECT_EQ(Until(Action::kStart), delay);
    EXPECT_EQ(core_.phase(), ServerPhase::kFailed);
  }
  Observe(ServerHealth::kServing);
  EXPECT_FALSE(core_.start_failed());
}

TEST_F(Supervision, LeavesRefusedDataAloneUntilTheSpecChanges) {
  Observe(ServerHealth::kSilent);
  Exited(/*refused=*/true);
  EXPECT_EQ(Until(Action::kNone, Time(200'000)), kNever);
  ++seen_.generation;
  EXPECT_EQ(Until(Action::kStart), 0);
}

TEST_F(Supervision, KillsAHungServerSoonerThanABusyOne) {
  for (const auto health : {ServerHealth::kFrozen, ServerHealth::kStalled, ServerHealth::kSilent}) {
    Observe(ServerHealth::kServing);
    seen_.health = health;
    EXPECT_EQ(Until(Action::kKillMount), health == ServerHealth::kSilent ? 30'000 : 3'000);
    EXPECT_EQ(Exited(), Exit::kHung);
    EXPECT_EQ(Until(Action::kStart), 0);
  }
}

TEST_F(Supervision, WaitsForRecoveryWhileItProgresses) {
  Observe(ServerHealth::kRecovering);
  EXPECT_EQ(Until(Action::kNone), kNever);
  Observe(ServerHealth::kRecovering);
  seen_.health = ServerHealth::kStalled;
  EXPECT_EQ(Until(Action::kKillMount), 600'000);
  Exited();
  EXPECT_TRUE(core_.start_failed());
}

TEST_F(Supervision, AnOutageIsNoHang) {
  Observe(ServerHealth::kServing);
  seen_.health = ServerHealth::kStalled;
  seen_.has_storage = false;
  EXPECT_EQ(Until(Action::kNone), kNever);
  EXPECT_EQ(core_.phase(), ServerPhase::kUnresponsive);
}

TEST_F(Supervision, ItsOwnPauseIsNoHang) {
  Observe(ServerHealth::kServing);
  now_ += Time(60'000);
  seen_.health = ServerHealth::kSilent;
  EXPECT_EQ(Until(Action::kKillMount), 30'000);
}

TEST_F(Supervision, ACutOffCandidateMakesWayForAConnectedOne) {
  Observe(ServerHealth::kServing);
  seen_.has_storage = false;
  seen_.peer_has_storage = true;
  EXPECT_EQ(Until(Action::kKillMount), 5'000);
  EXPECT_EQ(Exited(), Exit::kCutOff);
  EXPECT_EQ(Until(Action::kNone), kNever);
  EXPECT_EQ(core_.phase(), ServerPhase::kNoStorage);
}

TEST_F(Supervision, ALeasedServerOutlivesItsSupervisorsSlowReads) {
  Observe(ServerHealth::kServing);
  seen_.has_lease = true;
  seen_.has_storage = false;
  seen_.peer_has_storage = true;
  EXPECT_EQ(Until(Action::kNone), kNever);
}

TEST_F(Supervision, EscalatesAnIgnoredStop) {
  Observe(ServerHealth::kServing);
  seen_.should_run = false;
  EXPECT_EQ(Until(Action::kStop), 0);
  EXPECT_EQ(Until(Action::kKillServer), 30'000);
  EXPECT_EQ(core_.phase(), ServerPhase::kStopOverdue);
  EXPECT_EQ(Until(Action::kKillMount), 15'000);
  EXPECT_EQ(Exited(), Exit::kIgnoredStop);
  EXPECT_EQ(Until(Action::kNone), kNever);
}

TEST_F(Supervision, ANewGenerationInterruptsAStartWithoutFailingIt) {
  Observe(ServerHealth::kRecovering);
  ++seen_.generation;
  EXPECT_EQ(Until(Action::kStop), 0);
  EXPECT_EQ(Exited(), Exit::kStopped);
  EXPECT_EQ(Until(Action::kStart), 0);
  EXPECT_FALSE(core_.start_failed());
}

TEST_F(Supervision, AStandbyWaitsForeverAndThenGetsTheFullStartTimeout) {
  Observe(ServerHealth::kStandby);
  EXPECT_EQ(Until(Action::kNone), kNever);
  EXPECT_EQ(core_.phase(), ServerPhase::kIdle);
  Observe(ServerHealth::kStandby);
  seen_.health = ServerHealth::kSilent;
  EXPECT_EQ(Until(Action::kKillMount), 600'000);
}

TEST_F(Supervision, StandingByDoesNotEndTheBackoff) {
  for (const int64_t delay : {250, 500, 1'000}) {
    Observe(ServerHealth::kStandby);
    Observe(ServerHealth::kRecovering);
    EXPECT_EQ(Exited(), Exit::kStartFailed);
    EXPECT_EQ(Until(Action::kStart), delay);
  }
}

TEST_F(Supervision, LosingTheVolumeDuringAStartIsNoFailure) {
  for (int race = 0; race < 3; ++race) {
    Observe(ServerHealth::kRecovering);
    seen_.holder = Holder::kNobody;
    EXPECT_EQ(core_.Fenced(now_), Exit::kFenced);
    EXPECT_EQ(Until(Action::kStart), 250);
    EXPECT_FALSE(core_.start_failed());
  }
}

TEST_F(Supervision, KillsAStandbyThatDoesNotStop) {
  Observe(ServerHealth::kStandby);
  ++seen_.generation;
  EXPECT_EQ(Until(Action::kStop), 0);
  EXPECT_EQ(Until(Action::kKillMount), 1'000);
  EXPECT_EQ(Exited(), Exit::kStopped);
  EXPECT_FALSE(core_.start_failed());
}

TEST_F(Supervision, ASecondSupervisorActsOnlyOnAVacantVolume) {
  seen_.is_preferred = false;
  seen_.holder = Holder::kOther;
  EXPECT_EQ(Until(Action::kNone), kNever);
  seen_.holder = Holder::kNobody;
  EXPECT_EQ(Until(Action::kStart), 500);
}

}  // namespace
}  // namespace hexad::servers
