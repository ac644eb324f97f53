// The supervisor's loop on a site in memory, with a clock that only its pauses advance.
#include "servers/supervisor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace hexad::servers {
namespace {

struct MemorySite final : ServerSite {
  absl::Status Follow() override { return cluster; }
  std::optional<RunExit> PollExit() override { return exit; }
  void ForgetRun(bool return_lease) override {
    exit.reset();
    run_generation = 0;
    has_served = false;
    if (return_lease) events.emplace_back("return lease");
  }
  ServerObservation Observe(ServerPhase /*phase*/, bool /*start_failed*/,
                            bool is_exiting) override {
    ServerObservation seen{.generation = generation, .should_run = !is_exiting};
    if (run_generation == 0) return seen;
    has_served = has_served || health == ServerHealth::kServing;
    seen.holder = ServerObservation::Holder::kUs;
    seen.run_generation = run_generation;
    seen.has_served = has_served;
    seen.health = health;
    return seen;
  }
  absl::Status Start(StartPermit permit) override {
    const std::optional<absl::Status> allowed = permit();
    if (!allowed || !allowed->ok()) return allowed.value_or(absl::OkStatus());
    events.emplace_back("start");
    run_generation = generation;
    return absl::OkStatus();
  }
  void Signal(SupervisorCore::Action action) override {
    events.emplace_back(action == SupervisorCore::Action::kStop ? "stop" : "kill");
    End();
  }
  void Announce(process::Problem& story, Severity /*severity*/) override {
    events.push_back(story.what);
  }
  bool Publish(const SupervisorState& state) override {
    report = state;
    return false;
  }

  RunExit& End() {
    return exit.emplace(RunExit{.subject = "it",
                                .cause = {"", "its log", ""},
                                .cause_of_failed_start = {"", "its port", ""}});
  }

  absl::Status cluster;
  uint64_t generation = 1;
  uint64_t run_generation = 0;  // 0: no run
  ServerHealth health = ServerHealth::kServing;
  bool has_served = false;
  std::optional<RunExit> exit;
  std::vector<std::string> events;
  SupervisorState report;
};

class SupervisorLoop : public testing::Test {
 protected:
  using Events = std::vector<std::string>;
  using Time = Supervisor::Time;

  Events RunFor(Time length = Time(1'000)) {
    site_.events.clear();
    for (const Time end = now_ + length; now_ < end;) now_ += supervisor_.Step(false).value();
    return site_.events;
  }

  Time now_{1};
  MemorySite site_;
  Supervisor supervisor_{site_, nullptr, [this] { return now_; }};
};

TEST_F(SupervisorLoop, ACrashReturnsTheLeaseBeforeTheRestartAndIsShownForAWhile) {
  EXPECT_EQ(RunFor(), Events{"start"});
  site_.End();
  EXPECT_EQ(RunFor(), (Events{"return lease", "it exited unexpectedly", "start"}));
  EXPECT_EQ(site_.report.phase, ServerPhase::kServing);
  EXPECT_EQ(site_.report.incident.why, "its log");
  EXPECT_EQ(RunFor(Supervisor::kIncidentShownFor), Events{});
  EXPECT_EQ(site_.report.incident.what, "");
}

TEST_F(SupervisorLoop, ANewSpecRestartsTheServerWithoutAnIncident) {
  RunFor();
  ++site_.generation;
  EXPECT_EQ(RunFor(), (Events{"stop", "it stopped", "start"}));
  EXPECT_EQ(site_.report.incident.what, "");
}

TEST_F(SupervisorLoop, AFailedStartIsShownUntilAServerResponds) {
  site_.health = ServerHealth::kRecovering;
  RunFor();
  site_.End();
  EXPECT_EQ(RunFor(), (Events{"return lease", "it exited during startup", "start"}));
  EXPECT_EQ(site_.report.failure.why, "its port");
  site_.health = ServerHealth::kServing;
  RunFor();
  EXPECT_EQ(site_.report.failure.what, "");
}

TEST_F(SupervisorLoop, ARefusalIsNotRetriedUntilTheSpecChanges) {
  site_.health = ServerHealth::kRecovering;
  RunFor();
  site_.End().refusal = absl::FailedPreconditionError("another version");
  EXPECT_EQ(RunFor(Time(60'000)), (Events{"return lease", "another version"}));
  ++site_.generation;
  EXPECT_EQ(RunFor(), Events{"start"});
}

TEST_F(SupervisorLoop, BeingFencedIsAnIncidentOnlyAfterServing) {
  site_.health = ServerHealth::kStandby;
  RunFor();
  site_.End().was_fenced = true;
  EXPECT_EQ(RunFor(), (Events{"return lease", "start"}));
  site_.health = ServerHealth::kServing;
  RunFor();
  site_.End().was_fenced = true;
  RunFor();
  EXPECT_THAT(site_.report.incident.what, testing::HasSubstr("lost its volume"));
}

TEST_F(SupervisorLoop, AnInterruptStopsTheServerFirst) {
  RunFor();
  EXPECT_TRUE(supervisor_.Run([] { return true; }).ok());
  EXPECT_EQ(site_.events, (Events{"start", "stop", "it stopped"}));
}

TEST_F(SupervisorLoop, AVanishedClusterEndsItAndLeavesTheServer) {
  RunFor();
  site_.cluster = absl::NotFoundError("moved");
  EXPECT_EQ(supervisor_.Run([] { return false; }), site_.cluster);
  EXPECT_EQ(site_.events, Events{"start"});
}

TEST_F(SupervisorLoop, TheStartCheckCanForbidAStart) {
  const auto check = [](const std::stop_token&) { return absl::AbortedError("demoted"); };
  Supervisor supervisor(site_, check, [this] { return now_; });
  EXPECT_TRUE(supervisor.Run([this] { return !site_.events.empty(); }).ok());
  EXPECT_EQ(site_.events, Events{"demoted"});
}

}  // namespace
}  // namespace hexad::servers
