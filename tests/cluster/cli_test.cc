// The verbs on a real cluster, as a user types them: what they do, what they print, what they
// refuse.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <fstream>
#include <memory>
#include <thread>

#include "control/admin_client.h"
#include "launcher/record_json.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using testing::AllOf;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;

constexpr int kFailed = 1;
constexpr int kUsage = 2;
constexpr int kRefused = 3;
constexpr process::Millis kEventTimeout{60'000};  // only a hang reaches it

class Cli : public testing::Test {
 protected:
  void SetUp() override { cluster_->AwaitWhole(); }

  Outcome Run(std::vector<std::string> arguments, double deadline_seconds = 60) {
    return cluster_->Run(std::move(arguments), deadline_seconds);
  }
  nlohmann::json Status() { return Run({"status", "--json"}).Json(); }
  std::string StateOf(const std::string& node) {
    const nlohmann::json status = Status();
    for (const auto& one : status.at("nodes")) {
      if (one.at("id") == node) return one.at("state");
    }
    return "?";
  }
  // What a verb brought back serves, but a disk under load may keep it from answering for a while.
  absl::Status BecomesUp(const std::string& node) {
    return process::WaitUntil({node + " to be up", kEventTimeout, ""},
                              [&]() -> absl::StatusOr<bool> { return StateOf(node) == "up"; });
  }
  void AllBecomeUp() {
    for (const char* node : {"n1", "n2", "n3", "n4", "n5", "n6"}) {
      ASSERT_TRUE(BecomesUp(node).ok()) << node;
    }
  }
  absl::Status AllAreWell() {
    return process::WaitUntil(
        {"doctor to find nothing", kEventTimeout, ""},
        [&]() -> absl::StatusOr<bool> { return Run({"doctor"}).exit_code == 0; });
  }
  // Unlike StateOf, this does not depend on how quickly the node responds.
  bool IsRunning(const std::string& node) {
    return cluster_->launcher().StateOf(node) == launcher::ProcessState::kUp;
  }
  nlohmann::json MainVolume() { return Run({"volume", "show", "main", "--json"}).Json(); }
  nlohmann::json SegmentOn(const std::string& node) {
    const nlohmann::json volume = MainVolume();
    for (const auto& one : volume.at("pgs").at(0).at("segments")) {
      if (one.at("node") == node) return one;
    }
    return nullptr;
  }
  // The compute samples its volumes periodically, and only then notices that a node left. It
  // publishes a sample only for a second with commits.
  absl::Status CommitUntilSampled(const std::string& statement) {
    const uint64_t vdl = MainVolume().at("vdl");
    v1::RecentCommitsRequest ask;
    ask.set_volume("main");
    control::AdminClient client(cluster_->launcher().cluster());
    return process::WaitUntil({"a sample", kEventTimeout, ""}, [&]() -> absl::StatusOr<bool> {
      const Outcome sql = Run({"sql", "-c", statement});
      if (sql.exit_code != 0) return absl::InternalError(sql.Said());
      const auto recent = client.RecentCommits(ask, kEventTimeout);
      if (!recent.ok()) return recent.status();
      return !recent->seconds().empty() && recent->seconds().rbegin()->vdl() > vdl;
    });
  }
  pid_t PidOf(const std::string& process) {
    const auto identity = cluster_->launcher().dir().Remembered(process);
    return identity ? identity->pid : 0;
  }
  std::string Scratch(const std::string& name) { return cluster_->folder().root() + "/" + name; }
  Outcome BenchWrite(std::vector<std::string> more = {}) {
    std::vector<std::string> arguments = {"bench", "write", "--seconds", "1", "--pages", "64"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return Run(arguments);
  }

  const std::unique_ptr<ScratchCluster> cluster_ = std::make_unique<ScratchCluster>();
};

TEST_F(Cli, StatusJsonHasTheFieldsThatProgramsWereTold) {
  const nlohmann::json status = Status();
  ASSERT_EQ(status.at("nodes").size(), 6u);
  for (const char* field : {"id", "az", "address", "pid", "state", "incarnation"}) {
    EXPECT_TRUE(status.at("nodes").at(0).contains(field)) << field;
  }
  const nlohmann::json& volume = status.at("volumes").at(0);
  for (const char* field : {"name", "timeline", "epoch", "vdl", "vcl", "page_size", "pgs",
                            "write_quorum", "read_quorum", "sql", "writer"}) {
    EXPECT_TRUE(volume.contains(field)) << field;
  }
  const nlohmann::json& pg = volume.at("pgs").at(0);
  for (const char* field : {"id", "membership_epoch", "pgcl", "segments"}) {
    EXPECT_TRUE(pg.contains(field)) << field;
  }
  for (const char* field : {"node", "scl", "lag_records", "state", "last_ack_us", "refill"}) {
    EXPECT_TRUE(pg.at("segments").at(0).contains(field)) << field;
  }
  EXPECT_EQ(volume.at("write_quorum").dump(),
            nlohmann::json({{"need", 4}, {"of", 6}, {"up", 6}, {"ok", true}}).dump());
  EXPECT_EQ(status.at("can_lose").at("write").at("nodes"), 2);
  EXPECT_EQ(status.at("can_lose").at("write").at("azs"), 1);
  EXPECT_EQ(status.at("can_lose").at("read").at("nodes"), 3);
  EXPECT_EQ(status.at("can_lose").at("read").at("az_plus_nodes"), 1);
  EXPECT_EQ(status.at("test_cluster"), false);
  EXPECT_GT(status.at("nodes").at(0).at("disk_bytes"), 0);
}

TEST_F(Cli, StatusForPeopleHasNoColourWhenPiped) {
  const Outcome status = Run({"status"});
  EXPECT_EQ(status.exit_code, 0);
  EXPECT_THAT(status.out, Not(HasSubstr("\033")));
  EXPECT_THAT(status.out, HasSubstr("Can lose now: any 2 nodes or one AZ and still write; one AZ "
                                    "and one node and still read."));
  EXPECT_THAT(status.out, HasSubstr("Try:  hexad"));
}

TEST_F(Cli, SqlTakesAStatementWithAndWithoutItsOption) {
  EXPECT_THAT(Run({"sql", "-c", "select 41 + 1"}).out, HasSubstr("42"));
  EXPECT_THAT(Run({"sql", "select 41 + 2"}).out, HasSubstr("43"));
}

TEST_F(Cli, ASecondUpStartsNothing) {
  const pid_t before = PidOf("n1");
  const Outcome again = Run({"up"});
  EXPECT_EQ(again.exit_code, 0);
  EXPECT_THAT(again.out, HasSubstr("everything is already running"));
  EXPECT_EQ(PidOf("n1"), before);
}

TEST_F(Cli, DataAndPortsSurviveDownAndUp) {
  ASSERT_EQ(BenchWrite({"--ack-log", Scratch("kept.acks")}).exit_code, 0);
  const std::string address = Status().at("nodes").at(0).at("address");
  ASSERT_EQ(Run({"down"}).exit_code, 0);
  EXPECT_EQ(StateOf("n1"), "down");
  ASSERT_EQ(Run({"up"}).exit_code, 0);
  EXPECT_EQ(Status().at("nodes").at(0).at("address"), address);
  const Outcome verify = Run({"verify", "bench", "--ack-log", Scratch("kept.acks"), "--json"});
  EXPECT_EQ(verify.exit_code, 0) << verify.Said();
  EXPECT_EQ(verify.Json().at("missing"), 0);
  EXPECT_GE(verify.Json().at("pages_written"), 64);
}

TEST_F(Cli, VerifyKnowsByItselfHowFarAVolumeWasWritten) {
  ASSERT_EQ(BenchWrite().exit_code, 0);
  const Outcome verify = Run({"verify", "bench", "--json"});
  EXPECT_EQ(verify.exit_code, 0) << verify.Said();
  EXPECT_GE(verify.Json().at("pages_equal"), 64);
  EXPECT_EQ(verify.Json().at("segments"), 6);
}

TEST_F(Cli, VerifyMissesAnMtrThatWasNeverWritten) {
  const std::string acks = Scratch("invented.acks");
  ASSERT_EQ(BenchWrite({"--ack-log", acks}).exit_code, 0);
  std::ifstream in(acks);
  std::string line;
  ASSERT_TRUE(std::getline(in, line)) << "some MTR was acknowledged";
  // The same place, but a sequence that no MTR ever had: LSN PAGE OFFSET-LENGTH.SEQUENCE.XXH3.
  const size_t dot = line.find('.');
  line.replace(dot + 1, line.find('.', dot + 1) - dot - 1, "7fffffffffffffff");
  std::ofstream(acks, std::ios::app) << line << "\n";
  const Outcome verify = Run({"verify", "bench", "--ack-log", acks});
  EXPECT_EQ(verify.exit_code, kFailed) << verify.Said();
  EXPECT_THAT(verify.err, HasSubstr("1 acknowledged MTR missing"));
}

TEST_F(Cli, VerifyNeedsAllSix) {
  ASSERT_EQ(BenchWrite().exit_code, 0);
  ASSERT_EQ(Run({"kill", "n2"}).exit_code, 0);
  const Outcome verify = Run({"verify", "bench"}, 90);
  EXPECT_EQ(verify.exit_code, kFailed);
  EXPECT_THAT(verify.err, HasSubstr("n2"));
}

TEST_F(Cli, BenchPrintsTheObjectThatProgramsWereTold) {
  const Outcome bench = BenchWrite({"--json", "--records-per-mtr", "3", "--record-bytes", "64"});
  ASSERT_EQ(bench.exit_code, 0) << bench.Said();
  const nlohmann::json result = bench.Json();
  for (const char* field :
       {"records_per_s", "mtrs_per_s", "bytes_per_s", "boxcars_per_s", "records_per_boxcar",
        "commit_us", "ack_us", "fourth_ack_node", "acked", "failed", "unknown"}) {
    EXPECT_TRUE(result.contains(field)) << field;
  }
  EXPECT_GT(result.at("acked"), 0);
  EXPECT_EQ(result.at("failed"), 0);
  EXPECT_EQ(result.at("ack_us").size(), 6u);
}

TEST_F(Cli, BenchRefusesWhatMakesNoSense) {
  EXPECT_EQ(BenchWrite({"--record-bytes", "5"}).exit_code, kUsage);
  EXPECT_EQ(BenchWrite({"--depth", "0"}).exit_code, kUsage);
  EXPECT_EQ(BenchWrite({"--records-per-mtr", "1000"}).exit_code, kUsage);
  const Outcome second_writer = BenchWrite({"--volume", "main"});
  EXPECT_EQ(second_writer.exit_code, kRefused) << second_writer.Said();
  EXPECT_THAT(second_writer.err, HasSubstr("fence"));
}

// What a live view draws: who acknowledged the newest commits when, each second, each repair.
TEST_F(Cli, ANodeThatMissedCommitsIsSeenToBeFilledAgain) {
  ASSERT_EQ(Run({"sql", "-c", "create table filled (a int)"}).exit_code, 0);
  ASSERT_TRUE(process::WaitUntil({"n3 to catch up", kEventTimeout, ""}, [&] {
                return SegmentOn("n3").at("lag_records") == 0;
              }).ok());
  const std::string insert = "insert into filled values (1)";
  ASSERT_TRUE(CommitUntilSampled(insert).ok());
  ASSERT_EQ(Run({"kill", "n3"}).exit_code, 0);
  v1::RecentCommitsRequest ask;
  ask.set_volume("main");
  ask.set_after_lsn(MainVolume().at("vdl"));
  for (int i = 0; i < 5; ++i) ASSERT_EQ(Run({"sql", "-c", insert}).exit_code, 0);
  const uint64_t lacks = SegmentOn("n3").at("lag_records");
  EXPECT_GE(lacks, 5u);
  EXPECT_LT(lacks, 10'000u) << "records, not LSNs that no epoch used";

  ASSERT_TRUE(CommitUntilSampled(insert).ok());
  const auto seen_away = std::chrono::steady_clock::now();
  control::AdminClient client(cluster_->launcher().cluster());
  absl::StatusOr<v1::RecentCommitsAnswer> recent = client.RecentCommits(ask, kEventTimeout);
  ASSERT_TRUE(recent.ok()) << recent.status();
  EXPECT_EQ(recent->receipts_size(), 0) << "none was asked for";
  ask.set_receipts(3);
  const absl::Status all_answered =
      process::WaitUntil({"the fifth ack", kEventTimeout, ""}, [&]() -> absl::StatusOr<bool> {
        recent = client.RecentCommits(ask, kEventTimeout);
        return recent.ok() && recent->receipts_size() == 3 && recent->receipts(2).acks_size() == 5;
      });
  ASSERT_TRUE(all_answered.ok()) << recent.status();
  EXPECT_GT(SegmentOn("n1").at("last_ack_us"), 0);
  const v1::CommitReceipt& newest = recent->receipts(2);
  EXPECT_GT(newest.lsn(), recent->receipts(1).lsn());
  EXPECT_GE(newest.durable_us(), newest.acks(3).after_us());
  EXPECT_GT(recent->seconds(0).p99_us(), 0u);
  EXPECT_EQ(recent->seconds(0).rank_us_size(), 6);

  // A node that is back within half a second was not away (compute/host/refills.h).
  std::this_thread::sleep_until(seen_away + std::chrono::milliseconds(500));
  ASSERT_EQ(Run({"restart", "n3"}).exit_code, 0);
  const absl::Status filled =
      process::WaitUntil({"n3 to be filled", kEventTimeout, ""}, [&]() -> absl::StatusOr<bool> {
        const nlohmann::json refill = SegmentOn("n3").at("refill");
        return refill.is_object() && refill.at("ended_ms").is_number();
      });
  ASSERT_TRUE(filled.ok()) << SegmentOn("n3").dump();
  EXPECT_GE(SegmentOn("n3").at("refill").at("records"), lacks);
  EXPECT_EQ(SegmentOn("n3").at("refill").at("left"), 0);
  EXPECT_EQ(SegmentOn("n3").at("lag_records"), 0);
}

TEST_F(Cli, AKilledNodeIsDownUntilItIsRestarted) {
  const Outcome plan = Run({"kill", "n3", "--dry-run"});
  EXPECT_EQ(plan.exit_code, 0);
  EXPECT_THAT(plan.out, AllOf(HasSubstr("write quorum 4/6 ok (5 up)"),
                              HasSubstr("writes continue: 5 of 6 remain\n")));
  EXPECT_THAT(Run({"kill", "compute", "--dry-run"}).out, Not(HasSubstr("keeps running")));
  const nlohmann::json cost = Run({"kill", "az:b", "--dry-run", "--json"}).Json().at("cost");
  EXPECT_EQ(cost.at("text"), "writes continue: 4 of 6 remain, none to spare");
  EXPECT_TRUE(cost.at("breaks").is_null());
  EXPECT_TRUE(IsRunning("n3")) << "a dry run does nothing";

  ASSERT_EQ(Run({"kill", "n3"}).exit_code, 0);
  EXPECT_EQ(StateOf("n3"), "down");
  EXPECT_EQ(Status().at("can_lose").at("write").at("nodes"), 1);
  const Outcome doctor = Run({"doctor"});
  EXPECT_EQ(doctor.exit_code, kFailed);
  EXPECT_THAT(doctor.out, HasSubstr("hexad restart n3"));
  EXPECT_EQ(Run({"kill", "n3"}).exit_code, kFailed) << "it is down already";
  EXPECT_EQ(BenchWrite().exit_code, 0) << "five of six are enough";

  ASSERT_EQ(Run({"restart", "n3"}).exit_code, 0);
  EXPECT_TRUE(BecomesUp("n3").ok());
  EXPECT_TRUE(AllAreWell().ok()) << Run({"doctor"}).Said();
}

TEST_F(Cli, ANodeThatEndsByItselfIsToldFromOneThatWasKilled) {
  ASSERT_EQ(kill(PidOf("n5"), SIGKILL), 0);
  const absl::Status down =
      process::WaitUntil({"n5 to end", kEventTimeout, ""},
                         [&]() -> absl::StatusOr<bool> { return StateOf("n5") == "down"; });
  ASSERT_TRUE(down.ok()) << down;
  EXPECT_THAT(Run({"doctor"}).out, HasSubstr("n5 exited unexpectedly"));
  EXPECT_EQ(Run({"up"}).exit_code, 0) << "a half-started cluster is healed";
  EXPECT_TRUE(BecomesUp("n5").ok());
}

TEST_F(Cli, WhatBreaksAQuorumIsRefusedUnlessForced) {
  ASSERT_EQ(BenchWrite().exit_code, 0);
  ASSERT_EQ(Run({"kill", "az:a"}).exit_code, 0);
  EXPECT_EQ(BenchWrite().exit_code, 0) << "an AZ may be lost";
  for (const char* node : {"n3", "n4", "n5", "n6"}) ASSERT_TRUE(BecomesUp(node).ok()) << node;
  const Outcome refused = Run({"kill", "n3"});
  EXPECT_EQ(refused.exit_code, kRefused) << refused.Said();
  EXPECT_THAT(refused.err, HasSubstr("--force"));
  EXPECT_EQ(Run({"pause", "n3"}).exit_code, kRefused) << "a node that hangs writes nothing";
  EXPECT_TRUE(IsRunning("n3"));

  ASSERT_EQ(Run({"kill", "n3", "--force"}).exit_code, 0);
  const Outcome bench = BenchWrite();
  EXPECT_EQ(bench.exit_code, kFailed) << bench.Said();
  EXPECT_THAT(bench.err, AnyOf(HasSubstr("READ_ONLY"), HasSubstr("COMMIT_UNKNOWN")));

  ASSERT_EQ(Run({"restart", "n3"}).exit_code, 0);
  EXPECT_EQ(BenchWrite().exit_code, 0) << "with four of six writes continue";
}

TEST_F(Cli, APausedNodeHangsAndGoesOn) {
  ASSERT_EQ(Run({"pause", "n6"}).exit_code, 0);
  EXPECT_EQ(StateOf("n6"), "paused");
  EXPECT_EQ(Run({"pause", "n6"}).exit_code, kFailed) << "it is paused already";
  EXPECT_EQ(BenchWrite().exit_code, 0);
  ASSERT_EQ(Run({"resume", "n6"}).exit_code, 0);
  EXPECT_TRUE(BecomesUp("n6").ok());
  ASSERT_EQ(Run({"pause", "n6"}).exit_code, 0);
  ASSERT_EQ(Run({"up"}).exit_code, 0) << "up resumes what is paused";
  EXPECT_TRUE(BecomesUp("n6").ok());
}

TEST_F(Cli, VolumesAreCreatedShownAndDropped) {
  EXPECT_EQ(Run({"volume", "create", "books", "--page-size", "8192"}).exit_code, 0);
  const Outcome twice = Run({"volume", "create", "books"});
  EXPECT_EQ(twice.exit_code, kFailed);
  EXPECT_THAT(twice.err, HasSubstr("exists"));
  EXPECT_THAT(Run({"volume", "list"}).out, HasSubstr("books"));
  EXPECT_EQ(Run({"volume", "show", "books", "--json"}).Json().at("page_size"), 8192);
  EXPECT_EQ(Run({"volume", "drop", "books"}).exit_code, 0);
  EXPECT_EQ(Run({"volume", "show", "books"}).exit_code, kFailed);
  EXPECT_EQ(Run({"volume", "drop", "books"}).exit_code, kFailed);
  EXPECT_EQ(Run({"volume", "drop", "main"}).exit_code, kRefused) << "the compute writes to it";
}

TEST_F(Cli, VolumesThatCannotBeAreWrongUsage) {
  for (const char* size : {"0", "5000", "2048", "131072", "-1", "much"}) {
    const Outcome outcome = Run({"volume", "create", "odd", "--page-size", size});
    EXPECT_EQ(outcome.exit_code, kUsage) << size << outcome.Said();
  }
  for (const char* quorum : {"3/6", "7/6", "4", "x/y"}) {
    EXPECT_EQ(Run({"volume", "create", "odd", "--quorum", quorum}).exit_code, kUsage) << quorum;
  }
  EXPECT_EQ(Run({"volume", "create", "No Such/Name"}).exit_code, kUsage);
  EXPECT_EQ(Run({"volume", "create", std::string(64, 'x')}).exit_code, kUsage)
      << "the longest name is 63 bytes: a manifest with a longer one is not accepted";
}

TEST_F(Cli, BelowAReadQuorumOfAnswersNothingIsClaimed) {
  ASSERT_EQ(BenchWrite().exit_code, 0);
  for (const char* node : {"n1", "n2", "n3", "n4"}) {
    ASSERT_EQ(Run({"pause", node, "--force"}).exit_code, 0) << node;
  }
  const Outcome list = Run({"volume", "list"});
  EXPECT_EQ(list.exit_code, kFailed) << list.Said();
  EXPECT_THAT(list.err, HasSubstr("the list of volumes may be incomplete"));
  EXPECT_EQ(Run({"volume", "show", "bench"}).exit_code, kFailed);
  const Outcome verify = Run({"verify", "bench"});
  EXPECT_EQ(verify.exit_code, kFailed) << verify.Said();
  EXPECT_THAT(verify.out, Not(HasSubstr("nothing was ever written")));
  const Outcome kill = Run({"kill", "n5"});
  EXPECT_NE(kill.exit_code, 0) << kill.Said();
  EXPECT_TRUE(IsRunning("n5"));
  ASSERT_EQ(Run({"up"}).exit_code, 0);
}

TEST_F(Cli, VerifyLeavesOutANodeThatHangs) {
  ASSERT_EQ(BenchWrite().exit_code, 0);
  AllBecomeUp();  // what the bench left to the disks may keep them busy
  const Outcome pause = Run({"pause", "n2"});
  ASSERT_EQ(pause.exit_code, 0) << pause.Said();
  const Outcome verify = Run({"verify", "bench"}, 90);
  EXPECT_EQ(verify.exit_code, kFailed) << verify.Said();
  EXPECT_THAT(verify.err, AllOf(HasSubstr("n2"), HasSubstr("could not be compared")));
  ASSERT_EQ(Run({"resume", "n2"}).exit_code, 0);
}

TEST_F(Cli, BenchIsNotRestarted) {
  const Outcome restart = Run({"restart", "bench", "--dry-run"});
  EXPECT_EQ(restart.exit_code, kUsage) << restart.Said();
  EXPECT_THAT(restart.err, HasSubstr("hexad bench write"));
}

TEST_F(Cli, DryRunsChangeNothing) {
  EXPECT_EQ(Run({"volume", "create", "kept"}).exit_code, 0);
  EXPECT_THAT(Run({"volume", "drop", "kept", "--dry-run"}).out, HasSubstr("would drop"));
  EXPECT_EQ(Run({"volume", "show", "kept"}).exit_code, 0);
  const Outcome down = Run({"down", "--wipe", "--dry-run"});
  EXPECT_EQ(down.exit_code, 0) << down.Said();
  EXPECT_THAT(down.out, AllOf(HasSubstr("would stop n1"), HasSubstr("would delete")));
  EXPECT_TRUE(BecomesUp("n1").ok());
  EXPECT_EQ(Run({"volume", "drop", "kept"}).exit_code, 0);
}

TEST_F(Cli, UnknownTargetsAreNamedWithTheKnownOnes) {
  for (const char* verb : {"kill", "pause", "resume", "restart", "logs"}) {
    const Outcome outcome = Run({verb, "n9"});
    EXPECT_EQ(outcome.exit_code, kUsage) << verb;
    EXPECT_THAT(outcome.err, HasSubstr("az:b"));
  }
  EXPECT_THAT(Run({"logs", "az:b"}).out, HasSubstr("n3 | "));
}

TEST_F(Cli, ANodeThatChangedHandsIsNeverSignalled) {
  // As after a reboot: the pid belongs to somebody else now.
  const auto bystander = launcher::Spawn({{"/bin/sleep", "600"}, Scratch("bystander.log")});
  ASSERT_TRUE(bystander.ok());
  const launcher::ClusterDir& dir = cluster_->launcher().dir();
  const auto real = dir.Remembered("n1");
  ASSERT_TRUE(real.has_value());
  launcher::ProcessIdentity stale = *real;
  stale.pid = bystander->pid;
  ASSERT_TRUE(dir.Remember("n1", stale).ok());
  dir.LookForProcesses();
  EXPECT_EQ(PidOf("n1"), real->pid) << "found by the folder that it works in";
  EXPECT_TRUE(BecomesUp("n1").ok());
  ASSERT_EQ(Run({"kill", "n1"}).exit_code, 0);
  EXPECT_EQ(StateOf("n1"), "down");
  EXPECT_EQ(launcher::StateOf(*bystander), launcher::ProcessState::kUp);
  EXPECT_TRUE(launcher::Signal(*bystander, SIGKILL).ok());
}

TEST_F(Cli, ANewWriterFencesTheComputeForEver) {
  ASSERT_EQ(BenchWrite({"--volume", "main", "--force"}).exit_code, 0);
  const absl::Status fenced = process::WaitUntil(
      {"the compute to learn that it is fenced", kEventTimeout, ""}, [&]() -> absl::StatusOr<bool> {
        return Run({"doctor"}).out.find("fenced") != std::string::npos;
      });
  EXPECT_TRUE(fenced.ok()) << fenced;
  ASSERT_EQ(Run({"restart", "compute"}).exit_code, 0);
  EXPECT_TRUE(AllAreWell().ok()) << Run({"doctor"}).Said();
}

}  // namespace
}  // namespace hexad::cluster_test
