// Each row of the event tables in docs/guides/databases.md and host-servers.md, and the commands, on
// supervisors in memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "servers/commands/switchover.h"
#include "tests/unit/servers/memory_servers.h"

namespace hexad::servers {
namespace {

using control::ServerState;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ServerEvents : public testing::Test {
 protected:
  using Layout = MemoryServers::Layout;

  ServerEvents(Layout layout, int supervisors) : world_(layout, supervisors) {}
  void SetUp() override { ASSERT_EQ(Request(), absl::OkStatus()); }

  absl::Status Request(const std::vector<std::string>& options = {}, bool restart = false) {
    return Serve(world_.context(), {.engine = "postgres",
                                    .volume = "db",
                                    .options = {.set = options},
                                    .restart = restart})
        .status();
  }
  absl::StatusOr<BacktrackResult> Backtrack(const absl::Status& outcome = {}) {
    return BacktrackWithServer(world_.context(), "db",
                               [&]() -> absl::StatusOr<v1::BacktrackAnswer> {
                                 had_writer_ = world_.writer() != nullptr;
                                 RETURN_IF_ERROR(outcome);
                                 ++world_.epoch;
                                 v1::BacktrackAnswer answer;
                                 answer.set_newest_left(77);
                                 return answer;
                               });
  }

  ServerState State() { return AssessServer(world_.View()).state; }
  // Of that severity, as "what: why".
  std::vector<std::string> Problems(process::Severity severity = process::Severity::kProblem) {
    std::vector<std::string> found;
    for (const process::Problem& one : AssessServer(world_.View()).problems) {
      if (one.severity == severity) found.push_back(one.what + ": " + one.why);
    }
    return found;
  }
  std::vector<std::string> Notes() { return Problems(process::Severity::kNote); }
  MemoryServers::Mount& ActiveMount() { return world_.writer()->mount.value(); }
  std::string ActiveHost() {
    return world_.writer() == nullptr ? "" : world_.writer()->report.name;
  }

  // These return the milliseconds that it took.
  template <class Condition>
  int64_t RunUntil(Condition holds) {
    const Duration began = world_.now;
    while (!holds() && world_.now - began < Duration::Seconds(700))
      world_.Run(MemoryServers::kTick);
    return (world_.now - began).millis();
  }
  int64_t RunUntilUp() {
    return RunUntil([this] { return State() == ServerState::kUp; });
  }
  int64_t RunUntilKilled() {
    return RunUntil([this, pid = ActiveMount().pid] {
      return world_.writer() == nullptr || ActiveMount().pid != pid;
    });
  }
  int64_t RunUntilStart() {
    return RunUntil([this, count = world_.starts.size()] { return world_.starts.size() > count; });
  }
  // A supervisor needs a few steps to notice and react.
  static testing::Matcher<int64_t> Takes(int64_t millis) {
    return testing::AllOf(testing::Ge(millis - 50), testing::Le(millis + 200));
  }
  void RunSeconds(int64_t seconds) { world_.Run(Duration::Seconds(seconds)); }

  MemoryServers world_;
  bool had_writer_ = false;  // during the last backtrack
};

class LocalServerEvents : public ServerEvents {
 protected:
  LocalServerEvents() : ServerEvents(Layout::kOneMachine, 1) {}
};

class StandbyServerEvents : public ServerEvents {
 protected:
  StandbyServerEvents() : ServerEvents(Layout::kOneMachine, 2) {}
};

class HostServerEvents : public ServerEvents {
 protected:
  HostServerEvents() : ServerEvents(Layout::kHosts, 3) {}

  absl::Status SwitchTo(const std::string& host) {
    return SwitchOver(world_.context(), world_.saved, host).status();
  }
};

// databases.md, "Supervision".

TEST_F(LocalServerEvents, AServerThatExitsRestartsAtOnce) {
  RunSeconds(10);
  world_.host(1).End();
  EXPECT_EQ(State(), ServerState::kDown);
  EXPECT_THAT(RunUntilStart(), Takes(0));
  EXPECT_EQ(State(), ServerState::kStarting);
  RunUntilUp();
  EXPECT_THAT(Problems(), IsEmpty());
  EXPECT_THAT(Notes(), ElementsAre(HasSubstr("exited unexpectedly")));
}

TEST_F(LocalServerEvents, APausedMountOrAStalledServerIsKilledAfterThreeSeconds) {
  for (const ServerHealth fault : {ServerHealth::kFrozen, ServerHealth::kStalled}) {
    ActiveMount().fault = fault;
    RunSeconds(1);
    EXPECT_EQ(State(), ServerState::kUnresponsive);
    EXPECT_THAT(Problems(), ElementsAre(HasSubstr("postgres on volume db does not respond: ")));
    EXPECT_THAT(RunUntilKilled(), Takes(2'000));
    EXPECT_LT(RunUntilUp(), 1'000);
  }
}

TEST_F(LocalServerEvents, ABusyServerIsKilledAfterThirtySeconds) {
  ActiveMount().fault = ServerHealth::kSilent;
  EXPECT_THAT(RunUntilKilled(), Takes(30'000));
  EXPECT_LT(RunUntilUp(), 1'000);
}

TEST_F(LocalServerEvents, AServerThatIgnoresItsStopSignalIsKilledAfterThirtySeconds) {
  ActiveMount().ignores_stop = true;
  world_.saved.spec.stopped = true;
  RunSeconds(1);
  EXPECT_EQ(State(), ServerState::kStopping);
  RunSeconds(5);
  EXPECT_THAT(Problems(), ElementsAre(HasSubstr("has not exited after its stop signal")));
  EXPECT_THAT(RunUntilKilled(), Takes(24'000));
}

TEST_F(LocalServerEvents, ASilentStartIsKilledAfterTenMinutes) {
  world_.host(1).starts_with = ServerHealth::kSilent;
  world_.host(1).End();
  RunUntilStart();
  EXPECT_THAT(RunUntilKilled(), Takes(600'000));
}

TEST_F(LocalServerEvents, WithoutAQuorumOrALeaseTheServerOnlyBlocks) {
  world_.has_quorum = false;
  ActiveMount().fault = ServerHealth::kStalled;
  RunSeconds(60);
  world_.has_quorum = true;
  ActiveMount().fault.reset();
  EXPECT_THAT(RunUntilUp(), Takes(0));
  EXPECT_EQ(world_.starts.size(), 1);
}

TEST_F(StandbyServerEvents, WithoutAQuorumALeasedServerIsKilledAndRestartsWhenItReturns) {
  world_.has_quorum = false;
  EXPECT_LE(RunUntilKilled(), 5'000);
  RunSeconds(20);
  EXPECT_THAT(Problems(), ElementsAre(HasSubstr("is down: its supervisors reach no write quorum")));
  world_.has_quorum = true;
  EXPECT_LT(RunUntilUp(), 1'000);
  EXPECT_EQ(world_.starts.size(), 2);
}

TEST_F(StandbyServerEvents, AnotherZoneTakesOverFromALostOrPausedOne) {
  world_.host(1).supervisor.reset();
  world_.host(1).End();
  EXPECT_LT(RunUntilUp(), 6'000);
  EXPECT_EQ(ActiveHost(), "h2");
}

TEST_F(StandbyServerEvents, AnotherZoneTakesOverFromAPartitionedOne) {
  world_.host(1).is_cut_off = true;
  EXPECT_LT(RunUntilKilled() + RunUntilUp(), 6'000);
  EXPECT_EQ(ActiveHost(), "h2");
}

TEST_F(StandbyServerEvents, ARequestedStartThatFailsRestoresThePreviousSettings) {
  ASSERT_EQ(Request({"good"}), absl::OkStatus());
  const absl::Status failed = Request({MemoryServers::kFailsAtStart});
  EXPECT_TRUE(absl::IsFailedPrecondition(failed)) << failed;
  EXPECT_EQ(State(), ServerState::kUp);
  EXPECT_THAT(ActiveMount().options, ElementsAre("good"));
  EXPECT_EQ(world_.starts.size(), 4) << "the standby has the same programs, so it is not awaited";
  EXPECT_THAT(Notes(), Contains(HasSubstr("a change of settings was rolled back")));
}

TEST_F(LocalServerEvents, AnAutomaticStartIsRetriedWithABackoffOrAtOnceByACommand) {
  RunSeconds(10);
  world_.host(1).fails_to_start = true;
  world_.host(1).End();
  RunUntilStart();
  for (const int64_t backoff : {250, 500, 1'000, 2'000, 4'000, 8'000, 16'000, 30'000, 30'000})
    EXPECT_THAT(RunUntilStart(), Takes(backoff));
  RunSeconds(1);
  EXPECT_THAT(Problems(), Contains(HasSubstr("is down: its last start failed")));
  world_.host(1).fails_to_start = false;
  const Duration began = world_.now;
  EXPECT_EQ(Request(), absl::OkStatus());
  EXPECT_LT((world_.now - began).millis(), 1'000);
}

TEST_F(LocalServerEvents, RefusedDataIsRetriedEveryFiveMinutes) {
  world_.refuses_data = true;
  world_.host(1).End();
  RunUntilStart();
  EXPECT_THAT(RunUntilStart(), Takes(300'000));
}

TEST_F(LocalServerEvents, TheSupervisorWaitsWhileTheUserHasMountedTheVolume) {
  world_.host(1).End();
  world_.is_mounted_by_user = true;
  RunSeconds(60);
  EXPECT_THAT(Problems(), ElementsAre(HasSubstr("is down: the volume is mounted at /mnt")));
  world_.is_mounted_by_user = false;
  EXPECT_THAT(RunUntilStart(), Takes(0));
}

TEST_F(LocalServerEvents, ANewSupervisorAdoptsTheServerOfAKilledOne) {
  world_.host(1).supervisor.reset();
  RunSeconds(60);
  EXPECT_EQ(State(), ServerState::kUnsupervised);
  world_.host(1).StartSupervisor();
  RunSeconds(60);
  EXPECT_EQ(State(), ServerState::kUp);
  EXPECT_EQ(world_.starts.size(), 1);
}

// host-servers.md, "Failover".

TEST_F(HostServerEvents, AStandbyTakesOverFromALostHostWhenItsLeaseEnds) {
  world_.writer()->is_cut_off = true;
  EXPECT_LE(RunUntilKilled(), 4'500);
  EXPECT_THAT(RunUntilStart(), Takes(500));
  RunUntilUp();
  EXPECT_EQ(ActiveHost(), "h2");
}

TEST_F(HostServerEvents, ASwitchoverMovesTheServerToTheChosenHostAtOnce) {
  const Duration began = world_.now;
  EXPECT_EQ(SwitchTo("h3"), absl::OkStatus());
  EXPECT_EQ(ActiveHost(), "h3");
  EXPECT_LT((world_.now - began).millis(), 2'000);
  EXPECT_EQ(world_.starts.size(), 2);
  EXPECT_THAT(Notes(), IsEmpty());
}

TEST_F(HostServerEvents, ASwitchoverFailsIfAnotherHostHasToTakeOver) {
  world_.host(3).fails_to_start = true;
  EXPECT_EQ(process::ProblemOf(SwitchTo("h3")).what, "h3 did not take over");
  EXPECT_EQ(State(), ServerState::kUp);
}

TEST_F(HostServerEvents, AServerThatPausesCannotBeSwitchedOver) {
  world_.saved.spec.endpoint.pause_after_ms = 1'000;
  EXPECT_EQ(process::ExitCodeOf(SwitchTo("h3")), process::ExitCode::kRefused);
}

TEST_F(HostServerEvents, ARestartDoesNotWaitForTheLease) {
  const Duration began = world_.now;
  EXPECT_EQ(Request({}, /*restart=*/true), absl::OkStatus());
  EXPECT_EQ(world_.starts.size(), 2);
  EXPECT_LT((world_.now - began).millis(), 2'000);
}

TEST_F(HostServerEvents, AHostWhoseDiskHangsGivesUpOnlyForAFitOne) {
  for (MemoryServers::Host& host : world_.hosts) host.disk_failed_at = world_.now;
  RunSeconds(60);
  EXPECT_EQ(ActiveHost(), "h1");
  EXPECT_THAT(Problems(), Contains("h2 is not fit to run postgres on volume db: its disk hangs"));
  world_.host(3).disk_failed_at.reset();
  EXPECT_LT(RunUntilKilled() + RunUntilUp(), 1'000);
  EXPECT_EQ(ActiveHost(), "h3");
}

TEST_F(HostServerEvents, AnotherHostStartsAServerThatCrashesHangsOrFailsToStart) {
  world_.writer()->End();
  RunUntilStart();
  RunUntilUp();
  EXPECT_EQ(ActiveHost(), "h2");
  ActiveMount().fault = ServerHealth::kStalled;
  world_.host(1).fails_to_start = true;
  EXPECT_LT(RunUntilKilled() + RunUntilStart() + RunUntilUp(), 5'000);
  EXPECT_NE(ActiveHost(), "h1");
  RunSeconds(1);
  EXPECT_THAT(Problems(), IsEmpty());
  EXPECT_THAT(Notes(), Contains(HasSubstr("it on h1 exited during startup")));
}

TEST_F(HostServerEvents, NewOptionsAreCheckedAndReloadedOrRestartTheServer) {
  EXPECT_TRUE(absl::IsFailedPrecondition(Request({MemoryServers::kInvalid})));
  EXPECT_THAT(world_.saved.spec.options, IsEmpty());
  EXPECT_EQ(Request({MemoryServers::kReloadable}), absl::OkStatus());
  EXPECT_EQ(world_.starts.size(), 1);
  EXPECT_EQ(Request({"needs-restart"}), absl::OkStatus());
  EXPECT_THAT(ActiveMount().options, ElementsAre("needs-restart"));
}

TEST_F(HostServerEvents, OptionsAreRolledBackOnlyIfNoHostStartsWithThem) {
  world_.host(1).fails_to_start = world_.host(2).fails_to_start = true;
  EXPECT_EQ(Request({"good"}), absl::OkStatus());
  EXPECT_EQ(ActiveHost(), "h3");
  EXPECT_TRUE(absl::IsFailedPrecondition(Request({MemoryServers::kFailsAtStart})));
  EXPECT_EQ(State(), ServerState::kUp);
  EXPECT_THAT(ActiveMount().options, ElementsAre("good"));
}

TEST_F(HostServerEvents, ABacktrackFencesTheServerAndWaitsForItsSuccessor) {
  const BacktrackResult result = Backtrack().value();
  EXPECT_TRUE(had_writer_);
  EXPECT_EQ(world_.starts.size(), 2);
  EXPECT_EQ(State(), ServerState::kUp);
  EXPECT_EQ(result.address, ActiveHost());
}

// The commands.

TEST_F(LocalServerEvents, ARepeatedRequestChangesNothing) {
  const control::ServerSpec before = world_.saved.spec;
  EXPECT_EQ(Request(), absl::OkStatus());
  EXPECT_EQ(world_.saved.spec, before);
}

TEST_F(LocalServerEvents, AStoppedServerKeepsItsSettingsAndIsNoProblem) {
  ASSERT_EQ(Request({"good"}), absl::OkStatus());
  EXPECT_TRUE(absl::IsNotFound(StopServer(world_.context(), "redis", "db")));
  EXPECT_EQ(StopServer(world_.context(), "postgres", "db"), absl::OkStatus());
  RunSeconds(60);
  EXPECT_EQ(State(), ServerState::kDown);
  EXPECT_THAT(Problems(), IsEmpty());
  EXPECT_EQ(Request(), absl::OkStatus());
  EXPECT_THAT(ActiveMount().options, ElementsAre("good"));
}

TEST_F(LocalServerEvents, AFirstStartThatFailsLeavesTheServerStopped) {
  ASSERT_EQ(world_.Remove(world_.saved), absl::OkStatus());
  RunSeconds(1);
  EXPECT_TRUE(absl::IsFailedPrecondition(Request({MemoryServers::kFailsAtStart})));
  EXPECT_TRUE(world_.saved.spec.stopped);
  EXPECT_EQ(world_.saved.spec.engine, "postgres");
  EXPECT_THAT(Problems(), Contains(HasSubstr("exited during startup")));
}

TEST_F(LocalServerEvents, NeitherAnInterruptNorAFailedReplicaRollsSettingsBack) {
  world_.replicas = absl::FailedPreconditionError("no replica");
  EXPECT_EQ(Request({"one"}), world_.replicas.status());
  EXPECT_THAT(world_.saved.spec.options, ElementsAre("one"));
  world_.is_interrupted = true;
  EXPECT_TRUE(absl::IsCancelled(Request({"two"})));
  EXPECT_THAT(world_.saved.spec.options, ElementsAre("two"));
}

TEST_F(LocalServerEvents, AStartWithoutProgressIsRolledBack) {
  world_.host(1).End();
  world_.is_mounted_by_user = true;
  EXPECT_TRUE(absl::IsUnavailable(Request({"new"})));
  EXPECT_THAT(world_.saved.spec.options, IsEmpty());
}

TEST_F(HostServerEvents, SettingsStayWhileNoHostIsHeard) {
  for (MemoryServers::Host& host : world_.hosts) host.is_cut_off = true;
  EXPECT_TRUE(absl::IsNotFound(Request({"new"})));
  EXPECT_THAT(world_.saved.spec.options, ElementsAre("new"));
}

TEST_F(LocalServerEvents, TheServerIsDownDuringABacktrackAndReturnsEvenIfThatFails) {
  for (const absl::Status& outcome : {absl::OkStatus(), absl::OutOfRangeError("too old")}) {
    EXPECT_EQ(Backtrack(outcome).status(), outcome);
    EXPECT_FALSE(had_writer_);
    EXPECT_EQ(State(), ServerState::kUp);
  }
}

TEST_F(LocalServerEvents, AFailedStartAfterABacktrackSaysHowToUndoIt) {
  world_.refuses_data = true;
  EXPECT_THAT(process::ProblemOf(Backtrack().status()).next, HasSubstr("backtrack db --to 77"));
}

TEST_F(HostServerEvents, ABacktrackOutlastsTheLeasesOfReplicasEvenOfAStoppedServer) {
  ASSERT_EQ(StopServer(world_.context(), "postgres", "db"), absl::OkStatus());
  world_.saved.spec.endpoint.replica_port = 7601;
  const Duration began = world_.now;
  EXPECT_FALSE(Backtrack().value().server.has_value());
  EXPECT_THAT((world_.now - began).millis(), Takes(4'500));
}

}  // namespace
}  // namespace hexad::servers
