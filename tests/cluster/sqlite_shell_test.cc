// Debian's sqlite3 shell, which knows nothing of Hexad, reads a volume through the extension.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"
#include "tests/cluster/sql_load.h"
#include "tests/unit/pq_client.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;

class SqliteShell : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_FALSE(HasFatalFailure());
    ASSERT_EQ(Change("create table t (a integer primary key, b text)").sqlstate, "");
    ASSERT_EQ(
        Change("insert into t select n, 'row ' || n from generate_series(1, 1000) as n").sqlstate,
        "");
  }
  unit::PqAnswer Change(const std::string& sql) {
    return unit::PqClient(cluster_.sql_port(), "main").Ask(sql);
  }
  std::string NewestCommit() { return Change("select vdl from hexad_status").Text(); }
  std::string Uri(const std::string& volume, const std::string& more = "") const {
    return absl::StrCat("file:", volume, "?vfs=hexad&dir=", cluster_.folder().cluster(), more);
  }
  // As typed: the extension, the database, one line after the other.
  Outcome Shell(const std::string& uri, const std::vector<std::string>& lines) {
    std::vector<std::string> argv = {"/usr/bin/sqlite3", "-cmd",
                                     ".load " + BinDir() + "/hexad-sqlite"};
    argv.insert(argv.end(), {"-cmd", absl::StrCat(".open '", uri, "'"), ":memory:"});
    argv.insert(argv.end(), lines.begin(), lines.end());
    return RunProgram(argv);
  }
  std::string Read(const std::string& uri, const std::string& sql) {
    const Outcome outcome = Shell(uri, {sql});
    EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
    EXPECT_EQ(outcome.err, "");
    return outcome.out;
  }

  ScratchCluster cluster_;
};

TEST_F(SqliteShell, ReadsWhatIsThereAndWhatWas) {
  EXPECT_EQ(Read(Uri("main"), "select count(*), sum(a), max(b) from t"), "1000|500500|row 999\n");
  EXPECT_EQ(Read(Uri("main"), "pragma integrity_check"), "ok\n");
  const std::string before = NewestCommit();
  ASSERT_EQ(Change("delete from t where a % 100 = 0").sqlstate, "");
  EXPECT_EQ(Read(Uri("main"), "select count(*) from t"), "990\n");
  EXPECT_EQ(Read(Uri("main", "&at=" + before), "select count(*) from t"), "1000\n");
  // Both at once: what has gone since?
  const Outcome gone = Shell(
      Uri("main"), {absl::StrCat("attach '", Uri("main", "&at=" + before), "' as before"),
                    "select count(*), min(a) from before.t where a not in (select a from t)"});
  EXPECT_EQ(gone.out, "10|100\n") << gone.Said();
}

TEST_F(SqliteShell, IsRefusedEveryWrite) {
  for (const char* write :
       {"insert into t values (0, 'x')", "create table u (a)", "drop table t"}) {
    const Outcome outcome = Shell(Uri("main"), {write});
    EXPECT_NE(outcome.exit_code, 0) << write;
    EXPECT_THAT(outcome.err, HasSubstr("attempt to write a readonly database")) << write;
  }
  EXPECT_EQ(Change("select count(*) from t").Text(), "1000");
}

TEST_F(SqliteShell, ReadsAPlaceInThePastWhileTheWriterGoesOn) {
  SqlLoad load(cluster_.sql_port());
  ASSERT_EQ(load.CreateTables(), "");
  load.Start();
  const std::string at = NewestCommit();
  const std::string balances = "select count(*), sum(balance), sum(id * balance) from account";
  const std::string then = Read(Uri("main", "&at=" + at), balances);
  const uint64_t commits = load.commits();
  ASSERT_EQ(process::WaitUntil({"a later commit", process::Millis(60'000), ""},
                               [&] { return load.commits() > commits; }),
            absl::OkStatus());
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Read(Uri("main", "&at=" + at), balances), then);
  // The newest commit is another one each time, and whole.
  EXPECT_THAT(Read(Uri("main"), balances), testing::StartsWith("64|64000|"));
  load.Stop();
  // The writer keeps what is read.
  const Outcome status = cluster_.Run({"status", "--json"});
  EXPECT_THAT(status.out, HasSubstr("\"read_point\": " + at)) << status.Said();
}

TEST_F(SqliteShell, NeedsNoCompute) {
  // By then the segments have heard of the last commit.
  EXPECT_EQ(Read(Uri("main"), "select count(*) from t"), "1000\n");
  const auto compute = cluster_.launcher().dir().Remembered("compute");
  ASSERT_TRUE(compute.has_value());
  ASSERT_TRUE(launcher::Signal(*compute, SIGKILL).ok());
  EXPECT_EQ(Read(Uri("main"), "select count(*) from t"), "1000\n");
}

TEST_F(SqliteShell, IsToldWhatIsWrongAndWhatToDo) {
  const struct {
    std::string uri;
    std::string what;
    std::string next;
  } cases[] = {
      {Uri("other"), "there is no volume other", "hexad volume list"},
      {Uri("main", "&at=99999999"), "volume main cannot be read as of 99999999", "hexad history"},
      {Uri("main", "&at=noon"), "'noon' is not an LSN or a time", "-30s"},
      {"file:main?vfs=hexad&dir=/nowhere", "/nowhere", "hexad up"},
  };
  for (const auto& [uri, what, next] : cases) {
    const Outcome outcome = Shell(uri, {"select 1 from t"});
    EXPECT_NE(outcome.exit_code, 0) << uri;
    EXPECT_THAT(outcome.err, HasSubstr(what)) << uri;
    EXPECT_THAT(outcome.err, testing::ContainsRegex("next: .*" + next)) << uri;
    EXPECT_THAT(outcome.err, HasSubstr("unable to open database")) << uri;
  }
}

TEST_F(SqliteShell, IsStartedByHexadAsWell) {
  const std::string hexad =
      absl::StrCat(BinDir(), "/hexad sqlite --dir ", cluster_.folder().cluster());
  const Outcome outcome = RunProgram({"/bin/sh", "-c", "echo 'select sum(a) from t;' | " + hexad});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
  EXPECT_EQ(outcome.out, "500500\n");
}

}  // namespace
}  // namespace hexad::cluster_test
