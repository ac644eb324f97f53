// Standbys on real processes: a lost writer is replaced soon, a living one never, and clients that
// name every address find the writer.
//
// HEXAD_LONG=1 for 100 kills, an AZ that is cut off, one that hangs, and an hour of full load.
// HEXAD_STANDBY_SECONDS sets another length of that load.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "control/status/picture.h"
#include "launcher/machine/ports.h"
#include "launcher/server_files.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"
#include "tests/cluster/sql_load.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;

constexpr process::Millis kTimeout{60'000};
// Nodes consider a connected writer alive for 3 s after its last heartbeat, which may be 1 s old.
constexpr process::Millis kEarliestHeartbeatTimeout{2'000};

class Standby : public testing::Test {
 protected:
  using Clock = std::chrono::steady_clock;

  static bool IsLong() { return std::getenv("HEXAD_LONG") != nullptr; }

  void Up(int standbys, bool faults = false) {
    launcher::ClusterRequest request;
    request.standbys = standbys;
    request.faults = faults;
    cluster_.emplace(request);
    ASSERT_FALSE(HasFailure());
    load_.emplace(Hosts());
    ASSERT_EQ(load_->CreateTables(), "");
    for (int i = 1; i <= standbys; ++i) AwaitFollowing(absl::StrCat("standby-", i), "main");
  }
  launcher::Launcher& launcher() { return cluster_->launcher(); }
  int PortOf(const std::string& compute) {
    return launcher::ParseAddress(launcher().record().FindCompute(compute)->sql)->port;
  }
  std::string Hosts() {
    std::vector<int> ports;
    for (const auto& compute : launcher().record().Computes()) ports.push_back(PortOf(compute.id));
    return absl::StrCat(
        "host=", absl::StrJoin(std::vector<std::string>(ports.size(), "127.0.0.1"), ","),
        " port=", absl::StrJoin(ports, ","), " target_session_attrs=read-write connect_timeout=10");
  }
  std::string Writer() { return launcher().client().Writer().id; }
  std::string RoleOf(const std::string& compute) {
    const auto role = launcher().client().RoleOf(compute, kTimeout);
    if (!role.ok()) return "none";
    return role->standby() ? "standby" : "writer";
  }
  // Of a volume that the writer has open for writing; 0: it has not.
  uint32_t EpochOf(const std::string& volume) {
    const auto writer = launcher().client().DescribeCompute(kTimeout);
    if (!writer.ok()) return 0;
    for (const v1::VolumeState& open : writer->volumes()) {
      if (open.name() == volume && open.mode() == "read-write") return open.epoch_number();
    }
    return 0;
  }
  std::vector<std::string> VolumesListedBy(const std::string& compute) {
    std::vector<std::string> names;
    const auto role = launcher().client().RoleOf(compute, kTimeout);
    if (!role.ok()) return names;
    for (const v1::ServedVolume& volume : role->volumes()) names.push_back(volume.name());
    return names;
  }
  // A standby hears of its writer's volumes a moment later.
  void AwaitHeard(const std::string& standby, const std::vector<std::string>& volumes) {
    Await(standby + " to hear of the volumes", [&] { return VolumesListedBy(standby) == volumes; });
  }
  // Until the standby follows the current writer: it knows the volume's current epoch.
  void AwaitFollowing(const std::string& standby, const std::string& volume) {
    Await(standby + " to follow the writer of " + volume, [&] {
      const uint32_t epoch = EpochOf(volume);
      const auto role = launcher().client().RoleOf(standby, kTimeout);
      return epoch != 0 && role.ok() &&
             std::ranges::any_of(role->volumes(), [&](const v1::ServedVolume& served) {
               return served.name() == volume && served.epoch_number() == epoch;
             });
    });
  }
  std::string Do(const std::vector<std::string>& words) {
    const Outcome outcome = cluster_->Run(words);
    EXPECT_EQ(outcome.exit_code, 0) << absl::StrJoin(words, " ") << ": " << outcome.Said();
    return outcome.out;
  }
  void Await(const std::string& what, const std::function<bool()>& done,
             process::Millis patience = kTimeout) {
    const absl::Status waited =
        process::WaitUntil({what, patience, ""}, [&]() -> absl::StatusOr<bool> { return done(); });
    std::string logs;
    for (const auto& compute : launcher().record().Computes()) {
      absl::StrAppend(&logs, "\n", compute.id, ": ", launcher().LastLogLines(compute.id, 8));
    }
    ASSERT_TRUE(waited.ok()) << waited << logs;
  }
  void AwaitCommitsAt(const std::string& compute) {
    const uint64_t enough = load_->commits() + 50;
    Await("commits at " + compute,
          [&] { return load_->commits() >= enough && load_->last_port() == PortOf(compute); });
  }
  void ExpectNothingLost() {
    load_->Stop();
    EXPECT_EQ(Compare(PortOf(Writer()), load_->outcomes()), "");
  }
  // Milliseconds until another compute has confirmed a commit.
  int64_t KillWriter(const std::string& writer) {
    const auto process = launcher().dir().Remembered(writer);
    const auto killed = Clock::now();
    EXPECT_TRUE(launcher::Signal(process.value(), SIGKILL).ok());
    Await("a commit after " + writer, [&] { return load_->last_port() != PortOf(writer); });
    return std::chrono::duration_cast<process::Millis>(Clock::now() - killed).count();
  }

  std::optional<ScratchCluster> cluster_;
  std::optional<SqlLoad> load_;
};

TEST_F(Standby, AKilledWriterIsReplacedWithoutAHeartbeatTimeout) {
  ASSERT_NO_FATAL_FAILURE(Up(1));
  load_->Start();
  std::vector<int64_t> gaps;
  for (int kill = 0; kill < (IsLong() ? 100 : 5); ++kill) {
    const std::string writer = kill % 2 == 0 ? "compute" : "standby-1";
    ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt(writer));
    gaps.push_back(KillWriter(writer));
    Do({"restart", writer});
    ASSERT_EQ(RoleOf(writer), "standby");
    ASSERT_NO_FATAL_FAILURE(AwaitFollowing(writer, "main"));
  }
  ExpectNothingLost();
  std::ranges::sort(gaps);
  const int64_t p50 = gaps[(gaps.size() - 1) / 2];
  const int64_t p99 = gaps[(gaps.size() * 99 + 99) / 100 - 1];
  std::cout << gaps.size() << " kills, until the next commit: p50 " << p50 << " ms, p99 " << p99
            << " ms, max " << gaps.back() << " ms; " << load_->commits() << " commits, "
            << load_->outcomes().doubtful.size() << " in doubt\n";
  EXPECT_LT(IsLong() ? p99 : p50, kEarliestHeartbeatTimeout.count());
}

TEST_F(Standby, AWriterThatWasPausedOrCutOffLearnsThatItWasReplaced) {
  ASSERT_NO_FATAL_FAILURE(Up(1, /*faults=*/true));
  load_->Start();
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt("compute"));
  unit::PqClient idle(PortOf("compute"), "main");
  ASSERT_TRUE(idle.Ask("select 1").ok());
  const auto paused = Clock::now();
  Do({"pause", "compute"});
  ASSERT_NO_FATAL_FAILURE(Await("a takeover", [&] { return RoleOf("standby-1") == "writer"; }));
  EXPECT_GT(Clock::now() - paused, kEarliestHeartbeatTimeout) << "a hang is judged by silence";
  Do({"resume", "compute"});
  ASSERT_NO_FATAL_FAILURE(Await("its return", [&] { return RoleOf("compute") == "standby"; }));
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt("standby-1"));
  EXPECT_THAT(launcher().LastLogLines("compute", 50), HasSubstr("was replaced by standby-1"));
  Await("the end of its sessions", [&] { return !idle.Ask("select 1").ok() && !idle.connected(); });
  if (!IsLong()) return ExpectNothingLost();

  Do({"cut", "az:b", "az:a,az:c", "--force"});
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt("compute"));
  Do({"heal"});
  ASSERT_NO_FATAL_FAILURE(Await("its return", [&] { return RoleOf("standby-1") == "standby"; }));
  ExpectNothingLost();
}

TEST_F(Standby, OneOfTwoTakesEveryVolumeThatTheWriterServedAndNoOther) {
  ASSERT_NO_FATAL_FAILURE(Up(2));
  for (const char* clone : {"dev", "closed"}) Do({"clone", "main", clone});
  Do({"volume", "create", "unused"});
  const std::vector<std::string> standbys = {"standby-1", "standby-2"};
  for (const std::string& standby : standbys) AwaitHeard(standby, {"closed", "dev", "main"});
  ASSERT_TRUE(launcher().client().CloseVolume("closed", kTimeout).ok());
  for (const std::string& standby : standbys) AwaitHeard(standby, {"dev", "main"});
  load_->Start();
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt("compute"));
  EXPECT_THAT(unit::PqClient(PortOf("standby-1"), "main").error(), HasSubstr("is a standby"));
  Do({"kill", "az:a"});
  // standby-1 goes first only if it responds to standby-2 in time. failover_test.cc checks the order.
  ASSERT_NO_FATAL_FAILURE(Await("one writer", [&] {
    return EpochOf("dev") != 0 && load_->last_port() == PortOf(Writer()) &&
           RoleOf("standby-1") != RoleOf("standby-2");
  }));
  const size_t winner = RoleOf("standby-1") == "writer" ? 0 : 1;
  const std::string& other = standbys[1 - winner];
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt(standbys[winner]));
  EXPECT_EQ(EpochOf("closed") + EpochOf("unused"), 0u);
  const nlohmann::json status = cluster_->Run({"status", "--json"}).Json();
  EXPECT_EQ(status.at("computes").at(1 + winner).at("role"), "writer");
  EXPECT_EQ(status.at("computes").at(2 - winner).at("role"), "standby");
  const std::string connect = status.at("connect");
  EXPECT_THAT(Do({"status"}), HasSubstr(connect));
  const std::unique_ptr<PGconn, void (*)(PGconn*)> found(PQconnectdb(connect.c_str()), PQfinish);
  EXPECT_EQ(PQstatus(found.get()), CONNECTION_OK) << PQerrorMessage(found.get());
  Do({"sql", "dev", "-c", "create table t (a integer)"});

  ASSERT_NO_FATAL_FAILURE(AwaitFollowing(other, "dev"));
  KillWriter(standbys[winner]);
  ASSERT_NO_FATAL_FAILURE(AwaitCommitsAt(other));
  Await("volume dev", [&] { return EpochOf("dev") != 0; });
  Do({"up"});
  EXPECT_EQ(Writer(), other);
  ExpectNothingLost();
  Do({"down"});
  EXPECT_THAT(launcher().LastLogLines("compute", 100), testing::Not(HasSubstr("the writer now")));
}

TEST_F(Standby, AVolumeWithoutAReadQuorumDoesNotKeepTheOthersClosed) {
  if (!IsLong()) GTEST_SKIP() << "it waits for an opening to time out: HEXAD_LONG=1";
  launcher::ClusterRequest request;
  request.nodes = 12;
  request.standbys = 1;
  cluster_.emplace(request);
  ASSERT_FALSE(HasFailure());
  // Each lies on six of the twelve nodes, by chance. Most keep four when `main` loses four.
  std::vector<std::string> others;
  for (int i = 0; i < 12; ++i) {
    others.push_back(absl::StrCat("other", i));
    Do({"volume", "create", others.back()});
    Do({"sql", others.back(), "-c", "create table t (a integer)"});
  }
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher());
  const auto main = std::ranges::find(cluster.volumes, "main", &control::VolumePicture::name);
  for (size_t i = 0; i < 4; ++i) Do({"kill", main->pgs.at(0).segments.at(i).node, "--force"});
  Do({"kill", "compute"});
  const auto is_open = [&](const std::string& volume) { return EpochOf(volume) != 0; };
  ASSERT_NO_FATAL_FAILURE(Await(
      "another volume", [&] { return std::ranges::any_of(others, is_open); },
      process::Millis(90'000)));
  Do({"sql", *std::ranges::find_if(others, is_open), "-c", "insert into t values (1)"});
}

TEST_F(Standby, NobodyTakesOverFromAWriterUnderFullLoad) {
  const char* asked = std::getenv("HEXAD_STANDBY_SECONDS");
  const int seconds = asked != nullptr ? std::atoi(asked) : IsLong() ? 3'600 : 3;
  ASSERT_GT(seconds, 0) << "HEXAD_STANDBY_SECONDS";
  ASSERT_NO_FATAL_FAILURE(Up(1));
  // The writer follows itself with a new epoch, and one of its streams is reset.
  const std::string vdl =
      unit::PqClient(PortOf("compute"), "main").Ask("select vdl from hexad_status").Text();
  Do({"backtrack", "main", "--to", vdl});
  const uint32_t epoch = EpochOf("main");
  load_->Start();
  Do({"restart", "n3"});
  const Outcome bench =
      cluster_->Run({"bench", "write", "--seconds", absl::StrCat(seconds)}, seconds + 60);
  EXPECT_EQ(bench.exit_code, 0) << bench.Said();
  ExpectNothingLost();
  EXPECT_EQ(RoleOf("standby-1"), "standby");
  EXPECT_EQ(EpochOf("main"), epoch);
  EXPECT_EQ(load_->troubles(), 0u);
  std::cout << seconds << " s beside bench write: " << load_->commits() << " commits\n";
}

TEST_F(Standby, AServerMovesToTheNewWriterUnlessItWasStopped) {
  if (!std::filesystem::exists("/dev/fuse") || !std::filesystem::exists("/usr/bin/redis-server")) {
    GTEST_SKIP() << "it needs /dev/fuse, and: apt-get install redis-server";
  }
  ASSERT_NO_FATAL_FAILURE(Up(1));
  const auto serve = [&](const std::string& volume) {
    const nlohmann::json served = nlohmann::json::parse(Do({"redis", volume, "--json"}));
    return launcher::ParseAddress(served.at("address").get<std::string>())->port;
  };
  const int port = serve("moves");
  const int stopped = serve("stopped");
  const auto ask = [port](const std::string& words) {
    return RunProgram({"/bin/sh", "-c", absl::StrCat("redis-cli -p ", port, " ", words)}).out;
  };
  ASSERT_EQ(ask("set a 1"), "OK\n");
  Do({"redis", "stopped", "--stop"});
  EXPECT_THAT(Do({"kill", "az:a"}), HasSubstr("moves killed"));
  // The old server answers for a moment after its mount's death.
  ASSERT_NO_FATAL_FAILURE(Await("Redis on its port, beside the new writer", [&] {
    return launcher::ActiveCandidate(launcher().dir(), "moves") == "standby-1" &&
           ask("get a") == "1\n";
  }));
  EXPECT_TRUE(launcher::PortIsFree(stopped));
  if (!IsLong()) return;

  Do({"up"});
  ASSERT_EQ(ask("set a 2"), "OK\n");
  Do({"pause", "az:b"});
  ASSERT_NO_FATAL_FAILURE(Await("Redis to leave the AZ that hangs", [&] {
    return launcher::ActiveCandidate(launcher().dir(), "moves") == "compute" &&
           ask("get a") == "2\n";
  }));
}

TEST_F(Standby, MoreStandbysThanZonesAreRefusedAndNothingIsMade) {
  const ScratchFolder folder;
  for (const char* count : {"3", "-1"}) {
    const Outcome up = folder.Run({"up", absl::StrCat("--standbys=", count)});
    EXPECT_EQ(up.exit_code, 2) << up.Said();
    EXPECT_THAT(up.err, HasSubstr("room for 0 to 2 standbys"));
    EXPECT_FALSE(std::filesystem::exists(folder.cluster()));
  }
}

}  // namespace
}  // namespace hexad::cluster_test
