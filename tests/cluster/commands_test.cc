// What holds for every verb: a time that was printed leads back, --json is JSON whatever happens,
// Ctrl-C ends it, and a verification says what it has proved.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <functional>
#include <future>
#include <memory>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/read_file.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int kFailed = 1;
constexpr int kUsage = 2;

bool IsBlockedAndHandlesCtrlC(pid_t pid) {
  const std::string status = process::ReadFile(absl::StrCat("/proc/", pid, "/status")).value_or("");
  const std::string field = "SigCgt:";
  const size_t caught = status.find(field);
  if (!status.starts_with("Name:\thexad\n") || caught == std::string::npos) return false;
  const uint64_t signals = std::stoull(status.substr(caught + field.size()), nullptr, 16);
  return (signals >> (SIGINT - 1) & 1) != 0 && status.find("State:\tS") != std::string::npos;
}

void PressCtrlC(pid_t pid) { EXPECT_EQ(kill(pid, SIGINT), 0); }

void ExpectInterrupted(const Outcome& ended) {
  EXPECT_EQ(ended.exit_code, kFailed) << ended.Said();
  EXPECT_THAT(ended.err, StartsWith("hexad: interrupted"));
  EXPECT_EQ(std::ranges::count(ended.err, '\n'), 1) << ended.Said();
}

class Commands : public testing::Test {
 protected:
  void SetUp() override { cluster_->AwaitWhole(); }

  Outcome Run(std::vector<std::string> arguments) { return cluster_->Run(std::move(arguments)); }
  Outcome Sql(const std::string& text) { return Run({"sql", "--json", "-c", text}); }
  static void Await(const std::string& what, const std::function<bool()>& done) {
    const absl::Status waited = process::WaitUntil({what, process::Millis(60'000), ""}, done);
    EXPECT_TRUE(waited.ok()) << waited;
  }
  // Runs a command and calls `action` with its pid once it is blocked.
  Outcome RunAndThen(const std::vector<std::string>& arguments,
                     const std::function<void(pid_t)>& action) {
    const std::string pid_file = cluster_->folder().Write("pid", "");
    std::vector<std::string> argv = {
        "/bin/sh",           "-c",    R"(echo $$ >"$0" && exec "$@")", pid_file,
        BinDir() + "/hexad", "--dir", cluster_->folder().cluster()};
    argv.insert(argv.end(), arguments.begin(), arguments.end());
    auto outcome = std::async(std::launch::async, [&] { return RunProgram(argv); });
    pid_t pid = 0;
    bool blocked = false;
    Await(arguments.front() + " to block", [&] {
      blocked = std::ifstream(pid_file) >> pid && IsBlockedAndHandlesCtrlC(pid);
      return blocked;
    });
    if (blocked) action(pid);
    return outcome.get();
  }
  // Calls `action` while the server runs a query that outlasts the test. The query creates the
  // table `marker` to show that it has started.
  Outcome RunEndlessSqlAndThen(const std::string& marker,
                               const std::function<void(pid_t)>& action) {
    const std::string script =
        absl::StrCat("begin; create table ", marker, "(a int); commit; select pg_sleep(3600)");
    return RunAndThen({"sql", "-c", script}, [&](pid_t pid) {
      Await("the query to start", [&] { return Sql("select * from " + marker).exit_code == 0; });
      action(pid);
    });
  }

  const std::unique_ptr<ScratchCluster> cluster_ = std::make_unique<ScratchCluster>();
};

TEST_F(Commands, ATimeThatWasPrintedLeadsBackToItsCommit) {
  ASSERT_EQ(Sql("create table t(a int)").exit_code, 0);
  for (int i = 1; i <= 5; ++i) {
    ASSERT_EQ(Sql(absl::StrCat("insert into t values (", i, ")")).exit_code, 0);
    const uint64_t vdl = Run({"history", "main", "--json"}).Json().at("vdl");
    const Outcome dry =
        Run({"backtrack", "main", "--to", absl::StrCat(vdl), "--dry-run", "--json"});
    const std::string time = dry.Json().at("would_fork_at").at("time");
    const Outcome then = Run({"sql", "--json", "--at", time, "-c", "select max(a) as a from t"});
    ASSERT_EQ(then.exit_code, 0) << then.Said();
    EXPECT_EQ(then.Json().at("results").at(0).at(0).at("a"), i) << time;
    EXPECT_EQ(Sql(absl::StrCat("select hexad_lsn_at('", time, "') as lsn"))
                  .Json()
                  .at("results")
                  .at(0)
                  .at(0)
                  .at("lsn"),
              vdl);
  }
  const std::string oldest = Run({"history", "main", "--json"}).Json().at("can_go_back_to_time");
  EXPECT_EQ(Run({"backtrack", "main", "--to", oldest, "--dry-run"}).exit_code, 0) << oldest;
  EXPECT_EQ(Run({"backtrack", "main", "--to", "now", "--dry-run"}).exit_code, 0);
}

TEST_F(Commands, UpSaysHowMuchLogANewVolumeMayKeep) {
  // The default follows the free space, from the nodes' first report on.
  EXPECT_THAT(Run({"up"}).out, testing::ContainsRegex("at most [0-9.]+ [GT]i?B per node"));
  ASSERT_EQ(Run({"volume", "retain", "main", "--retention-log", "2GiB"}).exit_code, 0);
  EXPECT_THAT(Run({"up"}).out, HasSubstr("at most 2 GiB per node, 12 GiB in total"));
}

TEST_F(Commands, UpCountsTheSpareSpaceOnlyOnceForAutomaticLogLimits) {
  for (const char* clone : {"a", "b", "c", "d", "e"})
    ASSERT_EQ(Run({"clone", "main", clone}).exit_code, 0);
  uint64_t largest = 0;
  Await("limits that follow the disks", [&] {
    std::set<uint64_t> limits;
    const auto status = Run({"status", "--json"}).Json();
    for (const auto& volume : status.at("volumes"))
      limits.insert(volume.at("log_limit_bytes").get<uint64_t>());
    largest = *limits.rbegin();
    return *limits.begin() >= largest / 4 * 3;
  });
  const std::string out = Run({"up"}).out;
  std::smatch size;
  ASSERT_TRUE(std::regex_search(out, size, std::regex("at most ([0-9.]+) ([GT])i?B per node")));
  const double gib = std::stod(size[1]) * (size[2] == "T" ? 1024 : 1);
  EXPECT_LT(gib, 3.0 * static_cast<double>(largest >> 20) / 1024) << out;
}

TEST_F(Commands, JsonIsJsonWhateverIsAsked) {
  const Outcome bytes = Sql("select cast(x'ff41' as text) as a");
  EXPECT_EQ(bytes.exit_code, 0) << bytes.Said();
  EXPECT_THAT(bytes.Json().at("results").at(0).at(0).at("a").get<std::string>(), HasSubstr("A"));
  const Outcome join = Sql("select a.id, b.id from (select 111 as id) a, (select 222 as id) b");
  EXPECT_EQ(join.Json().at("results").dump(), R"([[{"id":111,"id_2":222}]])");
  EXPECT_TRUE(Run({"logs", "n1", "--json"}).Json().at("lines").is_array());
  const Outcome half = Sql("select 1 as a; select nothing");
  EXPECT_EQ(half.exit_code, kFailed);
  EXPECT_THAT(half.Json().at("error").at("what").get<std::string>(), HasSubstr("SQLSTATE"));
}

TEST_F(Commands, AnErrorIsAnObjectAsWell) {
  struct Wrong {
    std::vector<std::string> command;
    int exit_code;
  };
  for (const Wrong& wrong : std::vector<Wrong>{{{"history", "nope"}, kFailed},
                                               {{"backtrack", "main", "--to", "x"}, kUsage},
                                               {{"page", "main", "99999999"}, kFailed},
                                               {{"page", "main", "-1"}, kUsage},
                                               {{"statsu"}, kUsage},
                                               {{"verify", "main", "--ack-log", "/"}, kFailed}}) {
    std::vector<std::string> command = wrong.command;
    command.emplace_back("--json");
    const Outcome outcome = Run(command);
    EXPECT_EQ(outcome.exit_code, wrong.exit_code) << outcome.Said();
    ASSERT_TRUE(outcome.Json().is_object()) << outcome.Said();
    EXPECT_EQ(outcome.Json().at("error").at("exit_code"), wrong.exit_code) << outcome.Said();
    EXPECT_EQ(outcome.err, "");
  }
}

TEST_F(Commands, VerifyTellsWhatABacktrackUndidFromWhatIsThere) {
  const std::string acks = cluster_->folder().root() + "/acks";
  const std::vector<std::string> write = {"bench",   "write", "--seconds", "1",
                                          "--pages", "64",    "--ack-log", acks};
  ASSERT_EQ(Run(write).exit_code, 0);
  const uint64_t middle = Run({"history", "bench", "--json"}).Json().at("vdl");
  ASSERT_EQ(Run(write).exit_code, 0);
  ASSERT_EQ(Run({"backtrack", "bench", "--to", absl::StrCat(middle)}).exit_code, 0);
  const Outcome verify = Run({"verify", "bench", "--ack-log", acks, "--json"});
  EXPECT_EQ(verify.exit_code, 0) << verify.Said();
  const nlohmann::json found = verify.Json();
  EXPECT_GT(found.at("present"), 0);
  EXPECT_GT(found.at("undone"), 0);
  EXPECT_EQ(found.at("missing"), 0);
  EXPECT_EQ(found.at("present").get<uint64_t>() + found.at("undone").get<uint64_t>(),
            found.at("acked"));
}

// The parent's empty epoch starts at an LSN between those of the clone's two epochs.
TEST_F(Commands, AClonesEpochEndsWhenItsNextOneBegins) {
  const auto write_and_backtrack = [&](const std::string& volume) {
    const std::string create = absl::StrCat("create table ", volume, "(a int)");
    ASSERT_EQ(Run({"sql", volume, "-c", create}).exit_code, 0);
    const std::string lsn = Run({"history", volume, "--json"}).Json().at("vdl").dump();
    ASSERT_EQ(Run({"sql", volume, "-c", "drop table " + volume}).exit_code, 0);
    ASSERT_EQ(Run({"backtrack", volume, "--to", lsn}).exit_code, 0);
  };
  ASSERT_EQ(Run({"volume", "create", "parent"}).exit_code, 0);
  ASSERT_NO_FATAL_FAILURE(write_and_backtrack("parent"));
  ASSERT_EQ(Run({"clone", "parent", "child"}).exit_code, 0);
  ASSERT_NO_FATAL_FAILURE(write_and_backtrack("child"));
  const nlohmann::json epochs = Run({"history", "child", "--json"}).Json().at("epochs");
  EXPECT_TRUE(epochs.front().at("parent").is_null());
  const nlohmann::json& last = epochs.back();
  nlohmann::json before;
  for (const nlohmann::json& epoch : epochs) {
    if (epoch.at("epoch") == last.at("parent")) before = epoch;
  }
  EXPECT_TRUE(before.at("ended_time").is_string()) << before;
  EXPECT_EQ(before.at("ended_time"), last.at("began_time"));
}

TEST_F(Commands, TheAdviceForAVolumeThatIsNotOpenWorks) {
  const std::vector<std::string> write = {"page", "raw", "0", "--write", "x"};
  EXPECT_THAT(Run(write).err, HasSubstr("there is no volume raw"));
  ASSERT_EQ(Run({"volume", "create", "raw"}).exit_code, 0);
  EXPECT_THAT(Run(write).err, HasSubstr("hexad sql raw -c 'select 1'"));
  ASSERT_EQ(Run({"sql", "raw", "-c", "select 1"}).exit_code, 0);
  EXPECT_EQ(Run(write).exit_code, 0);
}

TEST_F(Commands, AnAckLogWithoutAnMtrProvesNothing) {
  const std::string empty = cluster_->folder().Write("empty.log", "");
  const Outcome verify = Run({"verify", "main", "--ack-log", empty});
  EXPECT_EQ(verify.exit_code, kFailed) << verify.Said();
  EXPECT_THAT(verify.err, HasSubstr("proves nothing"));
}

TEST_F(Commands, SqlExplainsThatItsServerDied) {
  const Outcome sql = RunEndlessSqlAndThen(
      "killed", [&](pid_t) { EXPECT_EQ(Run({"kill", "compute"}).exit_code, 0); });
  EXPECT_EQ(sql.exit_code, kFailed) << sql.Said();
  EXPECT_THAT(sql.err, StartsWith("hexad: the connection to the SQL endpoint failed"));
  EXPECT_THAT(sql.err, HasSubstr("may or may not have committed\n  why:  "));
  EXPECT_THAT(sql.err, HasSubstr("next: hexad status"));
  EXPECT_EQ(Run({"up"}).exit_code, 0);
}

// A paused server never responds to the cancel request, so only the forced exit ends the command.
TEST_F(Commands, CtrlCEndsACommandThatIsStuckInACall) {
  ExpectInterrupted(RunEndlessSqlAndThen("paused", [&](pid_t pid) {
    EXPECT_EQ(Run({"pause", "compute"}).exit_code, 0);
    PressCtrlC(pid);
  }));
  EXPECT_EQ(Run({"up"}).exit_code, 0);
}

TEST_F(Commands, CtrlCEndsEveryVerbWithOneLine) {
  ExpectInterrupted(RunEndlessSqlAndThen("cancelled", PressCtrlC));
  // Nobody answers whoever asks the segments.
  for (const char* node : {"n1", "n2", "n3", "n4"}) {
    ASSERT_EQ(Run({"pause", node, "--force"}).exit_code, 0);
  }
  const std::vector<std::vector<std::string>> commands = {{"verify", "main"},
                                                          {"bench", "write", "--seconds", "3600"},
                                                          {"clone", "main", "copy"},
                                                          {"volume", "create", "books"},
                                                          {"logs", "n1", "-f"},
                                                          {"status", "--watch"},
                                                          {"sql", "-c", "select pg_sleep(3600)"}};
  for (const auto& command : commands) {
    SCOPED_TRACE(command.front());
    ExpectInterrupted(RunAndThen(command, PressCtrlC));
  }
  EXPECT_EQ(Run({"up"}).exit_code, 0);
}

}  // namespace
}  // namespace hexad::cluster_test
