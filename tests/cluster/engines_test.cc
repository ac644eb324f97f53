// PostgreSQL, MariaDB and Redis, as Debian ships them, on a volume's files: through kill -9 of server and
// mount under load, a killed compute, a lost write quorum, a fenced mount, a backtrack and a clone. Every transaction that a client was told of
// is there, and the engine's own check of its data passes.
//
// Twice each by default:
//   HEXAD_ENGINE_KILLS=100 build/tests/bin/cluster_engines_test
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <optional>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "compute/place_text.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/process.h"
#include "process/wait.h"
#include "quorum/base/prng.h"
#include "servers/engines/engine.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using process::Millis;
using servers::Engine;

constexpr int kClients = 4;
constexpr int kKills = 2;

int Kills() {
  const char* asked = std::getenv("HEXAD_ENGINE_KILLS");
  return asked == nullptr ? kKills : std::atoi(asked);
}

// How a client talks to one engine: its own program, which reads statements and prints an answer once the
// server has acknowledged one. %p is the port, %c the client, %n a number.
struct Talk {
  std::string client;
  std::string make;   // what the load needs
  std::string write;  // answers %n
  std::string count;  // of the numbers up to %n that client %c has written
  std::string ruin;   // loses all of them
  // Said again and again beside the load: the server writes pages all the time, and by its defaults
  // it has nothing that mends a torn one.
  std::string flush = {};
};

const std::map<std::string, Talk> kTalks = {
    {"postgres",
     {.client =
          "stdbuf -oL psql -XqAt -v ON_ERROR_STOP=1 postgresql://postgres@127.0.0.1:%p/postgres",
      .make = "create table told (client int, n int, note text, primary key (client, n));"
              "create index on told (note);",
      .write = "insert into told values (%c, %n, md5('%n')) on conflict do nothing returning n;",
      .count = "select count(*) from told where client = %c and n <= %n;",
      .ruin = "drop table told;",
      .flush = "checkpoint; select pg_sleep(0.02);"}},
    {"mariadb",
     {.client =
          "mariadb --no-defaults -NB --unbuffered --skip-reconnect -h 127.0.0.1 -P %p -u root",
      .make = "create database if not exists load_test;"
              "create table load_test.told (client int, n int, note text, primary key (client, n),"
              " key (note(20)));",
      .write = "insert ignore into load_test.told values (%c, %n, md5('%n')); select %n;",
      .count = "select count(*) from load_test.told where client = %c and n <= %n;",
      .ruin = "drop table load_test.told;",
      .flush = "flush tables load_test.told for export; unlock tables; do sleep(0.05);"}},
    // A list's length is what was pushed.
    {"redis",
     {.client = "stdbuf -oL redis-cli -p %p",
      .make = "set made yes",
      .write = "rpush told:%c %n",
      .count = "eval \"return math.min(redis.call('llen', 'told:%c'), %n)\" 0",
      .ruin = "flushall"}}};

class Engines : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (!engine_.IsInstalled()) GTEST_SKIP() << engine_.title << ": " << engine_.install;
    cluster_.emplace();
    ASSERT_FALSE(HasFatalFailure());
    if (HasBinaryLog()) {
      const Outcome served = Run(
          {"mariadb", "--", "--log-bin=binlog", "--binlog-format=ROW", "--max-binlog-size=64K"});
      ASSERT_EQ(served.exit_code, 0) << served.Said();
    }
    port_ = Serve(engine_.name);
    ASSERT_NE(port_, 0);
    ASSERT_EQ(Ask(port_, talk_.make).exit_code, 0);
  }
  void TearDown() override {
    for (const launcher::ProcessIdentity& client : clients_) {
      kill(-client.pid, SIGKILL);
    }
  }

  static bool HasBinaryLog() { return GetParam() == "mariadb_binlog"; }
  Outcome Run(const std::vector<std::string>& words) { return cluster_->Run(words, 120); }
  // The port of the engine's server on this volume; 0: it does not serve.
  int Serve(const std::string& volume) {
    const Outcome served = Run({engine_.name, volume, "--json"});
    EXPECT_EQ(served.exit_code, 0) << served.Said();
    const auto address = launcher::ParseAddress(served.Json().value("address", ""));
    return address ? address->port : 0;
  }
  std::string Words(const std::string& words, int port, int client = 0, int64_t number = 0) const {
    return absl::StrReplaceAll(
        words,
        {{"%p", absl::StrCat(port)}, {"%c", absl::StrCat(client)}, {"%n", absl::StrCat(number)}});
  }
  Outcome Ask(int port, const std::string& statements) const {
    const std::string file = cluster_->folder().Write("statements", statements + "\n");
    return RunProgram({"/bin/sh", "-c", absl::StrCat(Words(talk_.client, port), " <", file)});
  }

  std::string LoadFile(int client) const {
    return absl::StrCat(cluster_->folder().root(), "/load", client);
  }
  // Each goes on where it was.
  void StartLoad() {
    clients_.clear();
    for (int client = 0; client < kClients; ++client) {
      const std::string statement =
          absl::StrReplaceAll(talk_.write, {{"%c", absl::StrCat(client)}, {"%n", "&"}});
      const auto started = launcher::Spawn(
          {{"/bin/sh", "-c",
            absl::StrCat("exec 2>&1; seq ", told_[client] + 1, " 100000000 | sed \"s/.*/",
                         statement, "/\" | ", Words(talk_.client, port_))},
           LoadFile(client)});
      ASSERT_TRUE(started.ok()) << started.status();
      clients_.push_back(*started);
    }
    if (talk_.flush.empty()) return;
    const auto flushing = launcher::Spawn(
        {{"/bin/sh", "-c", absl::StrCat("yes '", talk_.flush, "' | ", Words(talk_.client, port_))},
         LoadFile(kClients)});
    ASSERT_TRUE(flushing.ok()) << flushing.status();
    clients_.push_back(*flushing);
  }
  // The highest number that the client was told of.
  int64_t Told(int client) const {
    std::ifstream in(LoadFile(client));
    const std::string said(std::istreambuf_iterator<char>(in), {});
    int64_t highest = told_[client];
    for (const absl::string_view line : absl::StrSplit(said, '\n')) {
      int64_t number = 0;
      if (absl::SimpleAtoi(line, &number)) highest = std::max(highest, number);
    }
    return highest;
  }
  int64_t ToldAll() const {
    int64_t all = 0;
    for (int client = 0; client < kClients; ++client) all += Told(client);
    return all;
  }
  void AwaitMore(int64_t more) {
    const int64_t before = ToldAll();
    const absl::Status came =
        process::WaitUntil({"more acknowledgements", Millis(30'000), ""},
                           [&]() -> absl::StatusOr<bool> { return ToldAll() >= before + more; });
    ASSERT_TRUE(came.ok()) << came << "\n" << Run({"logs", engine_.name}).out;
  }
  bool LoadRuns() const {
    return std::ranges::all_of(clients_, [](const launcher::ProcessIdentity& client) {
      return launcher::StateOf(client) == launcher::ProcessState::kUp;
    });
  }
  // What they were told stands in their files.
  void EndLoad() {
    for (const launcher::ProcessIdentity& client : clients_) {
      kill(-client.pid, SIGTERM);
      const absl::Status ended = process::WaitUntil(
          {"a client to end", Millis(60'000), ""}, [&]() -> absl::StatusOr<bool> {
            return launcher::StateOf(client) == launcher::ProcessState::kDown;
          });
      ASSERT_TRUE(ended.ok()) << ended;
    }
    for (int client = 0; client < kClients; ++client) {
      told_[client] = Told(client);
      std::filesystem::remove(LoadFile(client));
    }
    clients_.clear();
  }

  // Of the mount, which ends with its server, as that does with it.
  launcher::ProcessIdentity MountProcess() {
    const auto mount = cluster_->launcher().dir().Remembered(engine_.name);
    EXPECT_TRUE(mount.has_value());
    return mount.value_or(launcher::ProcessIdentity());
  }
  static int FirstChildOf(int parent) {
    const Outcome found =
        RunProgram({"/bin/sh", "-c", absl::StrCat("cat /proc/", parent, "/task/*/children")});
    int child = 0;
    EXPECT_TRUE(absl::SimpleAtoi(found.out.substr(0, found.out.find(' ')), &child)) << found.out;
    return child;
  }
  // The mount's keeper stands between the two.
  static int ServerOf(const launcher::ProcessIdentity& mount) {
    return FirstChildOf(FirstChildOf(mount.pid));
  }
  void AwaitEndOf(const launcher::ProcessIdentity& mount, int server) const {
    const absl::Status gone =
        process::WaitUntil({"server and mount to end", Millis(30'000), ""}, [&] {
          return absl::StatusOr<bool>(!launcher::Inspect(server).has_value() &&
                                      launcher::StateOf(mount) == launcher::ProcessState::kDown);
        });
    ASSERT_TRUE(gone.ok()) << gone;
  }
  void KillSomething(Prng& prng) {
    const launcher::ProcessIdentity mount = MountProcess();
    const int server = ServerOf(mount);
    ASSERT_GT(server, 0);
    const uint64_t which = prng.Below(3);
    SCOPED_TRACE(which == 0 ? "the server" : which == 1 ? "the mount" : "both");
    if (which != 1) kill(server, SIGKILL);
    if (which != 0) launcher::Signal(mount, SIGKILL).IgnoreError();
    AwaitEndOf(mount, server);
  }
  void Fence() {
    const launcher::ProcessIdentity mount = MountProcess();
    const int server = ServerOf(mount);
    const Outcome taken = Run({"run", engine_.name, "--force", "--", "true"});
    ASSERT_EQ(taken.exit_code, 0) << taken.Said();
    AwaitEndOf(mount, server);
  }
  // Three of six copies are no write quorum. Under HEXAD_LONG, and always for Redis, that lasts
  // longer than the commit timeout of 10 s.
  void LoseQuorum() {
    const bool is_long = std::getenv("HEXAD_LONG") != nullptr || engine_.name == "redis";
    ASSERT_EQ(Run({"pause", "az:a", "--force"}).exit_code, 0);
    ASSERT_EQ(Run({"pause", "n3", "--force"}).exit_code, 0);
    std::this_thread::sleep_for(std::chrono::seconds(is_long ? 11 : 1));
    ASSERT_EQ(Run({"resume", "az:a"}).exit_code, 0);
    ASSERT_EQ(Run({"resume", "n3"}).exit_code, 0);
  }

  // By the engine itself: through its server, or on files that no server works on.
  void ExpectWhole(const std::string& volume, int port, bool serves) {
    if (engine_.checks_files == serves) return;
    std::vector<std::string> command = engine_.check(port);
    const std::vector<std::string> before = serves ? std::vector<std::string>{"/usr/bin/env"}
                                                   : std::vector<std::string>{"run", volume, "--"};
    command.insert(command.begin(), before.begin(), before.end());
    const Outcome checked = serves ? RunProgram(command, 120) : Run(command);
    EXPECT_EQ(checked.exit_code, 0) << checked.Said();
  }
  // Each row is one transaction in the binary log, after CREATE DATABASE and CREATE TABLE.
  void ExpectBinaryLogMatches() const {
    const Outcome rows = Ask(port_, "select concat('0-1-', count(*) + 2) from load_test.told;");
    ASSERT_EQ(rows.exit_code, 0) << rows.Said();
    EXPECT_EQ(Ask(port_, "select @@gtid_binlog_pos;").out, rows.out);
  }
  // The supervisor restarts the server; `up` waits for that.
  void ExpectRecovery(const std::string& when) {
    const Outcome up = Run({"up"});
    ASSERT_EQ(up.exit_code, 0) << up.Said();
    ExpectAllThere(port_, when);
    ExpectWhole(engine_.name, port_, /*serves=*/true);
    if (HasBinaryLog()) ExpectBinaryLogMatches();
    if (!engine_.checks_files) return;
    ASSERT_EQ(Run({engine_.name, "--stop"}).exit_code, 0);
    ExpectWhole(engine_.name, port_, /*serves=*/false);
    ASSERT_EQ(Serve(engine_.name), port_);
  }

  void ExpectAllThere(int port, const std::string& when) {
    for (int client = 0; client < kClients; ++client) {
      const Outcome counted = Ask(port, Words(talk_.count, port, client, told_[client]));
      EXPECT_EQ(counted.out, absl::StrCat(told_[client], "\n"))
          << when << ": client " << client << "\n"
          << counted.Said();
    }
  }

  const Engine& engine_ = *servers::FindEngine(HasBinaryLog() ? "mariadb" : GetParam());
  const Talk& talk_ = kTalks.at(engine_.name);
  std::optional<ScratchCluster> cluster_;
  int port_ = 0;
  std::vector<launcher::ProcessIdentity> clients_;
  std::array<int64_t, kClients> told_{};
};

TEST_P(Engines, KeepWhatTheyAcknowledged) {
  Prng prng(1);
  const auto began = std::chrono::steady_clock::now();
  for (int round = 1; round <= Kills(); ++round) {
    SCOPED_TRACE(absl::StrCat("kill ", round));
    ASSERT_NO_FATAL_FAILURE(StartLoad());
    ASSERT_NO_FATAL_FAILURE(AwaitMore(static_cast<int64_t>(50 + prng.Below(400))));
    ASSERT_NO_FATAL_FAILURE(KillSomething(prng));
    ASSERT_NO_FATAL_FAILURE(EndLoad());
    ASSERT_NO_FATAL_FAILURE(ExpectRecovery("after a kill"));
  }
  const int64_t through_kills = ToldAll();
  const std::chrono::duration<double> killing = std::chrono::steady_clock::now() - began;

  // The compute is not the server's writer. Without a quorum clients wait, and get no error.
  ASSERT_NO_FATAL_FAILURE(StartLoad());
  ASSERT_NO_FATAL_FAILURE(AwaitMore(50));
  if (engine_.name != "redis") {
    EXPECT_EQ(sched_getscheduler(ServerOf(MountProcess())), SCHED_BATCH);
  }
  ASSERT_EQ(Run({"kill", "compute"}).exit_code, 0);
  ASSERT_NO_FATAL_FAILURE(AwaitMore(50));
  ASSERT_NO_FATAL_FAILURE(LoseQuorum());
  ASSERT_NO_FATAL_FAILURE(AwaitMore(50));
  EXPECT_TRUE(LoadRuns()) << "a client has ended";

  // Another writer takes the volume: the server dies.
  ASSERT_NO_FATAL_FAILURE(Fence());
  ASSERT_NO_FATAL_FAILURE(EndLoad());
  ASSERT_NO_FATAL_FAILURE(ExpectRecovery("after a lost quorum and another writer"));

  // A clone has a server of its own.
  const Outcome cloned = Run({"clone", engine_.name, "dev"});
  ASSERT_EQ(cloned.exit_code, 0) << cloned.Said();
  ExpectWhole("dev", 0, /*serves=*/false);
  const int dev = Serve("dev");
  ASSERT_NE(dev, 0);
  EXPECT_NE(dev, port_);
  ExpectAllThere(dev, "in a clone");
  ExpectWhole("dev", dev, /*serves=*/true);
  EXPECT_EQ(Ask(dev, talk_.ruin).exit_code, 0);
  ExpectAllThere(port_, "beside a clone that lost it");

  // What was ruined is back.
  const std::string before =
      compute::TimeText(std::chrono::duration_cast<std::chrono::microseconds>(
                            std::chrono::system_clock::now().time_since_epoch())
                            .count());
  EXPECT_EQ(Ask(port_, talk_.ruin).exit_code, 0);
  const Outcome back = Run({"backtrack", engine_.name, "--to", before});
  ASSERT_EQ(back.exit_code, 0) << back.Said();
  ExpectAllThere(port_, "after a backtrack");
  ExpectWhole(engine_.name, port_, /*serves=*/true);
  ASSERT_EQ(Run({engine_.name, "--stop"}).exit_code, 0);
  ExpectWhole(engine_.name, port_, /*serves=*/false);
  std::cout << engine_.title << ": " << through_kills << " acknowledged transactions through "
            << Kills() << " kills in " << killing.count() << " s, " << ToldAll() << " in all\n";
}

INSTANTIATE_TEST_SUITE_P(All, Engines,
                         testing::Values("postgres", "mariadb", "mariadb_binlog", "redis"),
                         [](const auto& engine) { return engine.param; });

}  // namespace
}  // namespace hexad::cluster_test
