// The recipes of database servers: what they answer, and the script that finds, makes, adopts or refuses
// data, with an engine that costs nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "control/certs/authority.h"
#include "process/messages/explain.h"
#include "servers/engines/engine.h"
#include "servers/engines/knock_times.h"
#include "servers/engines/secret_store.h"
#include "servers/engines/serve_script.h"
#include "servers/engines/server_options.h"

namespace hexad::launcher {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Prints the name of each step.
constexpr char kScript[] = R"sh(
data_files='*.rows'
find_programs() { version=7 programs=/bin; }
print_version() { echo 7.1; }
make_data() { touch "$1/t.rows"; [ ! -e ../fail ]; }
adopt_data() { printf 'adopt '; }
leave_parent() { printf 'clone '; }
change_option() { printf '%s[%s] ' "$1" "$(option_lines "$1")"; [ ! -e ../fail ]; }
prepare() { :; }
run_sql_file() { printf '%s ' "$(cat "$1")"; [ ! -e ../fail ]; }
leave_history() { printf 'backtracks=%s ' "$backtracks"; notice 'went back'; }
serve() { become printf '%s' "serve${LEAKED-}"; }
)sh";

servers::Engine Fake() {
  servers::Engine engine = servers::Postgres();
  engine.name = "fake";
  engine.script = kScript;
  return engine;
}

class ServeScript : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad engines-XXXXXX";
    root_ = mkdtemp(pattern.data());
    std::filesystem::create_directory(root_ + "/volume");
    serving_.volume = "shop";
    serving_.temporary = root_ + "/temporary";
    std::filesystem::create_directory(serving_.temporary);
    serving_.recipe_dir = root_ + "/recipe";
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  // Runs in the volume's root, and returns stdout.
  std::string Shell(const std::string& line) {
    FILE* run =
        popen(absl::StrCat("cd ", process::Quoted(root_), "/volume && ", line).c_str(), "r");
    std::array<char, 4096> read{};
    std::string output;
    while (fgets(read.data(), read.size(), run) != nullptr) output += read.data();
    exit_code_ = WEXITSTATUS(pclose(run));
    return output;
  }
  std::string Serve(const std::string& lineage = "1 false false") {
    const std::vector<std::string> command = servers::CommandToServe(engine_, serving_).value();
    std::ofstream(servers::LineageFile(serving_.recipe_dir)) << lineage << "\n";
    std::string line = prefix_ + "env LEAKED=yes";
    for (const std::string& word : command) absl::StrAppend(&line, " ", process::Quoted(word));
    return Shell(line);
  }
  void DropRoot() {
    if (geteuid() != 0) return;
    prefix_ = "chown -R 65534:65534 .. && setpriv --reuid=65534 --regid=65534 --clear-groups ";
  }
  process::Problem ExpectRefusal() {
    EXPECT_EQ(Serve(), "");
    EXPECT_EQ(exit_code_, servers::kRefusesData);
    return process::ProblemOf(servers::RecipeRefusal(engine_, serving_));
  }

  std::string root_;
  std::string prefix_;  // of the shell command that runs the script
  servers::Engine engine_ = Fake();
  servers::Serving serving_;
  int exit_code_ = -1;
};

TEST_F(ServeScript, MakesDataOnceAndThenServesIt) {
  Shell("mkdir -p fake/data");
  EXPECT_EQ(Serve(), "serve");
  Shell("touch fail");
  EXPECT_EQ(Serve(), "serve");
  EXPECT_EQ(Shell("ls fake/data"), "t.rows\n");
}

TEST_F(ServeScript, DataThatIsHalfMadeIsMadeAgain) {
  Shell("touch fail");
  EXPECT_EQ(Serve(), "");
  EXPECT_NE(exit_code_, 0);
  Shell("rm fail");
  EXPECT_EQ(Serve(), "serve");
}

TEST_F(ServeScript, ACloneLeavesItsParentOnce) {
  Serve();
  EXPECT_EQ(Serve("2 true false"), "clone serve");
  EXPECT_EQ(Serve("2 true false"), "serve");
}

TEST_F(ServeScript, EachCopyOfTheDirectoryLeavesTheOriginalOnce) {
  Serve();
  Shell("echo 2 >../recipe/copy");
  EXPECT_EQ(Serve("2 false false\n1"), "clone serve");  // even as a mirror
  EXPECT_EQ(Serve("2 false false\n1"), "serve");
  Shell("echo 3 >../recipe/copy");
  EXPECT_EQ(Serve("2 false false\n1"), "clone serve");
}

TEST_F(ServeScript, TheNoticesOfACloneOutlastAFailedStart) {
  engine_.script += "leave_parent() { notice detached; }";
  Serve();
  serving_.init_scripts = {"a"};
  Shell("touch fail");
  EXPECT_EQ(Serve("2 true false"), "a ");
  Shell("rm fail");
  EXPECT_EQ(Serve("2 true false"), "a serve");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), ElementsAre("detached"));
  Serve("2 true false");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
}

TEST_F(ServeScript, TheLastTextGivenIsTheLastThatRan) {
  const auto serve_with = [this](std::vector<std::string> scripts) {
    serving_.init_scripts = std::move(scripts);
    return Serve();
  };
  EXPECT_EQ(serve_with({"a", "b"}), "a b serve");
  EXPECT_EQ(serve_with({"a", "c"}), "c serve");
  EXPECT_EQ(serve_with({"a", "b"}), "b serve");
  EXPECT_EQ(serve_with({"d", "b"}), "d b serve");
  Shell("touch fail");
  EXPECT_EQ(serve_with({"d", "c"}), "c ");
  Shell("rm fail");
  EXPECT_EQ(serve_with({"d", "b"}), "b serve");
  EXPECT_EQ(Serve(), "serve");
  Shell("touch -d tomorrow fake/init-1-of-an-older-release");
  EXPECT_EQ(Serve(), "b serve");
  EXPECT_EQ(Serve(), "serve");
}

TEST_F(ServeScript, AMirrorIsNotACloneAndHasItsOwnBacktracks) {
  Serve();
  EXPECT_EQ(Serve("1 false true 900"), "backtracks=1 serve");
  EXPECT_EQ(Serve("2 false false\n1"), "serve");
  EXPECT_EQ(Serve("1 false false 900\n1"), "serve");
  EXPECT_EQ(Serve("2 false true 50\n1"), "backtracks=1 serve");  // a promotion
  EXPECT_EQ(Serve("3 false false\n1"), "serve");
  EXPECT_EQ(Serve("2 false false 50\n1"), "serve");
  EXPECT_EQ(Serve("4 true false"), "clone serve");
}

TEST_F(ServeScript, AnImportIsNotAClone) {
  Shell("mkdir -p fake/data/old");
  EXPECT_EQ(Serve(), "adopt serve");
  EXPECT_EQ(Serve(), "serve");
  Shell("mv fake/data replaced && mkdir -p fake/data/other");
  EXPECT_EQ(Serve(), "adopt serve");
}

TEST_F(ServeScript, CountsTheBacktracksThatTheDataMissed) {
  Serve();
  EXPECT_EQ(Serve("1 false true 90"), "backtracks=1 serve");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), ElementsAre("went back"));
  EXPECT_EQ(Serve("1 false false 90"), "serve");
  EXPECT_THAT(servers::RecipeNotices(serving_.recipe_dir), IsEmpty());
  EXPECT_EQ(Serve("1 false true 90 200 300"), "backtracks=2 serve");
}

TEST_F(ServeScript, ClassifiesVolumesOfEarlierReleases) {
  Shell("mkdir -p fake/data/old && echo shop >fake/volume");
  EXPECT_EQ(Serve("2 true false 90"), "serve");
  Shell("rm fake/lineage");
  EXPECT_EQ(Serve("2 true true 90"), "backtracks=1 serve");
  Shell("rm fake/lineage && echo parent >fake/volume");
  EXPECT_EQ(Serve("2 true false"), "clone serve");
}

TEST_F(ServeScript, AppliesEachChangeOfAnOptionOnce) {
  serving_.options = {"--a=it's $1", "--b=1"};
  EXPECT_EQ(Serve(), "a[a = 'it''s $1'] b[b = '1'] serve");
  EXPECT_EQ(Serve(), "serve");
  serving_.options = {"--b=1", "--archive_mode=on"};
  EXPECT_EQ(Serve(), "a[] archive_mode[archive_mode = 'on'] serve");
  EXPECT_EQ(Serve("2 true false"), "clone archive_mode[archive_mode = 'on'] serve");
}

TEST_F(ServeScript, AppliesARepeatedOptionOnceMore) {
  serving_.options = {"--a=1", "--b=1"};
  Serve();
  Shell("echo \"A = '2'\" >fake/data/postgresql.auto.conf");
  EXPECT_TRUE(servers::MayBeOverridden(engine_, {"--a=1"}, root_ + "/volume"));
  EXPECT_FALSE(servers::MayBeOverridden(engine_, {"--b=1"}, root_ + "/volume"));
  ASSERT_TRUE(
      servers::RepeatOptions(engine_, {"--a=1", "--b=rolled back"}, serving_.recipe_dir).ok());
  EXPECT_EQ(Serve(), "a[a = '1'] serve");
  EXPECT_EQ(Serve(), "serve");
}

TEST_F(ServeScript, UndoesAnOptionOfAFailedStart) {
  Serve();
  Shell("touch fail");
  serving_.options = {"--bad=1"};
  EXPECT_EQ(Serve(), "bad[bad = '1'] ");
  Shell("rm fail");
  serving_.options.clear();
  EXPECT_EQ(Serve(), "bad[] serve");
}

TEST_F(ServeScript, KeepsOptionsOutOfItsArguments) {
  serving_.options = {"--primary_conninfo=password=secret"};
  EXPECT_THAT(servers::CommandToServe(engine_, serving_).value(),
              testing::Each(Not(HasSubstr("secret"))));
}

TEST_F(ServeScript, RefusesALinkOutOfTheVolumeUntilItsTargetIsCopiedIn) {
  Serve();
  Shell("mkdir ../out && echo row >../out/t && ln -s ../../../out \"fake/data/it's here\"");
  const process::Problem refusal = ExpectRefusal();
  EXPECT_THAT(refusal.why, HasSubstr("../../../out, which is outside volume shop"));
  Shell(refusal.next.substr(refusal.next.find(" -- ") + 4));
  EXPECT_EQ(Serve(), "serve");
  EXPECT_TRUE(servers::RecipeRefusal(engine_, serving_).ok());
  EXPECT_EQ(Shell("rm -r ../out && cat fake/data/it*/t"), "row\n");
}

TEST_F(ServeScript, RefusesALinkInPlaceOfItsOwnFiles) {
  Serve();
  Shell("echo private >../outside && ln -sf ../../outside fake/options");
  const process::Problem refusal = ExpectRefusal();
  EXPECT_THAT(refusal.why, HasSubstr("fake/options links to ../../outside"));
  Shell(refusal.next.substr(refusal.next.find(" -- ") + 4));
  EXPECT_EQ(Serve(), "serve");
  EXPECT_EQ(Shell("cat ../outside"), "private\n");
}

TEST_F(ServeScript, RefusesToIgnoreMisplacedData) {
  Shell("mkdir copy && touch copy/t.rows");
  EXPECT_THAT(ExpectRefusal().why, HasSubstr("copy/t.rows"));
}

TEST_F(ServeScript, DataOfAnotherEngineIsRefused) {
  Shell("mkdir -p redis/data");
  EXPECT_EQ(ExpectRefusal().next, "hexad redis shop");
  EXPECT_EQ(Shell("ls"), "redis\n");
}

TEST_F(ServeScript, AFolderOfNoEngineIsLeftAlone) {
  Shell("mkdir -p photos/data");
  EXPECT_EQ(Serve(), "serve");
}

TEST_F(ServeScript, DataOfAVersionThatIsNotInstalledIsRefused) {
  engine_ = servers::Postgres();
  Shell("mkdir -p postgres/data && echo 8 >postgres/data/PG_VERSION");
  EXPECT_EQ(
      ExpectRefusal().next,
      "apt-get install postgresql-8 (docs/guides/engines.md), or: hexad postgres shop --bin DIR");
}

// With secrets a script has all variables. Each engine gets them all, so some are unused (SC2034).
// Password hashes contain a literal $ (SC2016).
TEST_F(ServeScript, EachAssembledScriptPassesShellcheck) {
  const int64_t now = std::time(nullptr);
  const auto files = control::Authority::Create(now).value().IssueForServers({"db"}, now).value();
  std::ofstream(root_ + "/ca.crt") << files.ca;
  std::ofstream(root_ + "/tls.crt") << files.certificate;
  std::ofstream(root_ + "/tls.key") << files.key;
  std::ofstream(root_ + "/password") << "example";
  serving_.secrets_dir = root_;
  const auto shellcheck = [this](const servers::Engine& engine) {
    const std::string script = servers::CommandToServe(engine, serving_).value().back();
    EXPECT_EQ(
        Shell("shellcheck --norc --shell=sh --exclude=SC2034,SC2016 " + process::Quoted(script)),
        "");
    EXPECT_EQ(exit_code_, 0) << engine.name;
  };
  for (const servers::Engine& engine : servers::AllEngines()) shellcheck(engine);
  serving_.has_pool = true;
  shellcheck(servers::Postgres());
}

// Only a server that is not started by root sees the cluster's path. No FUSE device is needed here.
TEST_F(ServeScript, RealRecipesRunWithoutRootInAPathWithASpace) {
  DropRoot();
  serving_.port = 1;  // none of these listens on it
  const std::vector<std::pair<servers::Engine, std::string>> checks = {
      {servers::Postgres(), "single_user 'SELECT 1'"},
      {servers::Mariadb(), R"(echo 'SHUTDOWN;' >>"$temporary/init.sql"
                     "$@" --skip-networking --socket=../temporary/socket)"},
      {servers::Redis(), R"("$@" --port 0 --unixsocket socket >&2 &
                   until redis-cli -s socket set k v >&2; do kill -0 $!; sleep 0.05; done
                   kill $! && wait $!)"}};
  for (const auto& [engine, check] : checks) {
    if (!engine.IsInstalled()) GTEST_SKIP() << engine.title << ": " << engine.install;
    engine_ = engine;
    absl::StrAppend(&engine_.script, "become() { ", check, " >&2 && printf ready; }\n");
    EXPECT_EQ(Serve(), "ready") << engine.name;
    std::filesystem::remove_all(root_ + "/volume/" + engine.name);
  }
}

TEST_F(ServeScript, ReplaysCreateTablespaceIntoTheCopy) {
  engine_ = servers::Postgres();
  if (!engine_.IsInstalled()) GTEST_SKIP() << engine_.install;
  DropRoot();
  serving_.port = 1;
  // Crashes before a checkpoint, and leaves no lineage file, like an earlier release.
  engine_.script += R"sh(serve() {
    rm lineage
    mkdir ../../kept ../../dropped
    single_user "CREATE TABLESPACE kept LOCATION '${root%/*}/kept'
      CREATE TABLESPACE dropped LOCATION '${root%/*}/dropped'
      DROP TABLESPACE dropped
      CREATE TABLE public.t TABLESPACE kept AS SELECT 42 a
      COPY (SELECT 1) TO PROGRAM 'kill -KILL $$ \$PPID'" >&2
  })sh";
  Serve();
  engine_.script = servers::Postgres().script + "serve() { single_user 'TABLE public.t'; }";
  const process::Problem refusal = ExpectRefusal();
  Shell(refusal.next.substr(refusal.next.find(" -- ") + 4) + " && rm -r ../kept");
  Shell(ExpectRefusal().next);
  EXPECT_THAT(Serve(), HasSubstr("a = \"42\""));
  EXPECT_EQ(Shell("find ../kept . -lname '/*' -o -path '../kept/*'"), "");
}

using SecretOptions = ServeScript;

TEST_F(SecretOptions, AreReplacedByStableReferences) {
  const servers::SecretStore store(root_ + "/secrets", "shop");
  const std::vector<std::pair<servers::Engine, std::vector<std::string>>> cases = {
      {servers::Redis(), {"--requirepass", "sesame", "--hz", "5", "--user", "a", ">sesame", ""}},
      {servers::Mariadb(), {"--report_password", "sesame", "--log-bin"}},
      {servers::Postgres(), {"-c", "archive_command=upload sesame", "--app.jwt=sesame"}}};
  for (const auto& [engine, words] : cases) {
    const std::vector<std::string> concealed = store.Conceal(engine, words).value();
    EXPECT_THAT(concealed, testing::Each(Not(HasSubstr("sesame"))));
    EXPECT_EQ(store.Reveal(engine, concealed).value(), words);
    EXPECT_EQ(store.Merge(engine, concealed, {.set = words}).value(), concealed);
  }
  EXPECT_EQ(Shell("find ../secrets -perm /077"), "");
}

TEST_F(SecretOptions, ALostOneMustBeReplacedOrReset) {
  const servers::SecretStore store(root_ + "/secrets", "shop");
  const std::vector<std::string> saved =
      store.Conceal(servers::Redis(), {"--requirepass", "old"}).value();
  const servers::OptionChange change{.set = {"--requirepass", "new"}};
  EXPECT_NE(store.Merge(servers::Redis(), saved, change).value(), saved);
  EXPECT_THAT(store.Reveal(servers::Redis(), saved).value(), ElementsAre("--requirepass", "old"));
  ASSERT_TRUE(store.Remove().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(store.Reveal(servers::Redis(), saved).status()));
  EXPECT_FALSE(store.Merge(servers::Redis(), saved, {.set = {"--hz", "5"}}).ok());
  EXPECT_THAT(store.Merge(servers::Redis(), saved, {.reset = {"requirepass"}}).value(), IsEmpty());
  EXPECT_EQ(
      store.Reveal(servers::Redis(), store.Merge(servers::Redis(), saved, change).value()).value(),
      change.set);
}

TEST(RedisOptions, FollowTheServersSyntax) {
  EXPECT_THAT(
      servers::OptionNames(servers::Redis(), {"--save", "--SLAVEOF", "h", "1", "--requirepass",
                                              "--x", "--hz 5", "--user", "a", "on"}),
      ElementsAre("save", "replicaof", "requirepass", "hz", "user a"));
  EXPECT_EQ(servers::Redis().parse({"--requirepass", "a\"\n"}).at(0).line,
            "requirepass \"a\\\"\\n\"");
  EXPECT_THAT(servers::Redis().OptionsOfClone({"--slaveof", "h", "1", "--hz", "5"}),
              ElementsAre("--hz", "5"));
  for (const char* word :
       {"--dir /srv", "--port 1", "--daemonize yes", "--hz=5", "--hz", "--", ""}) {
    EXPECT_FALSE(servers::MergeOptions(servers::Redis(), {}, {.set = {word}}).ok()) << word;
  }
}

TEST(MariadbOptions, FollowTheServersSyntax) {
  EXPECT_THAT(
      servers::OptionNames(servers::Mariadb(), {"--loose-skip_log_bin", "--skip-name-resolve", "-C",
                                                "ascii", "--server-id", "2"}),
      ElementsAre("log-bin", "skip-name-resolve", "character-set-server", "server-id"));
  for (const char* word : {"--datadir=/srv", "-h/srv", "-P1", "--skip-networking",
                           "--defaults-file=f", "--!include f", "--", "x", ""}) {
    EXPECT_FALSE(servers::MergeOptions(servers::Mariadb(), {}, {.set = {word}}).ok()) << word;
  }
}

TEST(MariadbOptions, ACloneInheritsNoAddress) {
  EXPECT_THAT(
      servers::Mariadb().OptionsOfClone({"--loose-handlersocket-port=1", "--plugin-dir=/p"}),
      ElementsAre("--plugin-dir=/p"));
  EXPECT_THAT(servers::Mysql().OptionsOfClone({"--admin_address=::1", "--admin-port=1"}),
              IsEmpty());
}

TEST(MergedOptions, ReplaceOnlyTheNamedSettings) {
  const std::vector<std::string> saved = {"-c", "work_mem=1MB", "-N", "9"};
  const servers::OptionChange change{.set = {"-cjit=off", "--Work-Mem=2MB"}};
  const std::vector<std::string> merged =
      servers::MergeOptions(servers::Postgres(), saved, change).value();
  EXPECT_THAT(merged, ElementsAre("--Work-Mem=2MB", "-N", "9", "-cjit=off"));
  EXPECT_EQ(servers::MergeOptions(servers::Postgres(), merged, change).value(), merged);
  EXPECT_THAT(
      servers::MergeOptions(servers::Postgres(), saved, {.reset = {"max-connections"}}).value(),
      ElementsAre("-c", "work_mem=1MB"));
  EXPECT_THAT(servers::MergeOptions(servers::Postgres(), saved, {.reset = {"all"}}).value(),
              IsEmpty());
  EXPECT_EQ(process::ExitCodeOf(
                servers::MergeOptions(servers::Postgres(), saved, {.reset = {"jit"}}).status()),
            process::ExitCode::kUsage);
}

TEST(MergedOptions, RejectUnusableOnes) {
  for (const char* word :
       {"-D/srv", "--data-directory=/srv", "-p1", "-c", "--jit", "--=1", "--a b=1", "x", ""}) {
    EXPECT_EQ(process::ExitCodeOf(
                  servers::MergeOptions(servers::Postgres(), {}, {.set = {word}}).status()),
              process::ExitCode::kUsage)
        << word;
  }
}

TEST(Engines, UnderstandWhatServersSay) {
  const auto of = [](const char* engine, const std::string& answer) {
    return servers::FindEngine(engine)->understand(answer);
  };
  EXPECT_EQ(of("postgres", "R\0\0\0\x08\0\0\0\0"s), servers::Greeting::kServes);
  EXPECT_EQ(of("postgres", "E\0\0\0\x50SFATAL\0VFATAL\0C57P03\0Mthe database"s),
            servers::Greeting::kNotYet);
  EXPECT_EQ(of("postgres", "E\0\0\0\x50SFATAL\0VFATAL\0C53300\0Mtoo many"s),
            servers::Greeting::kServes);
  EXPECT_EQ(of("postgres", "HTTP/1.1 400"), servers::Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("mariadb",
               "\x64\0\0\0\x0a"
               "10.11.19-MariaDB"s),
            servers::Greeting::kServes);
  EXPECT_EQ(of("mariadb", ""), servers::Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("mariadb", "+PONG\r\n"), servers::Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("redis", "+PONG\r\n"), servers::Greeting::kServes);
  EXPECT_EQ(of("redis", "-NOPERM no ping\r\n"), servers::Greeting::kServes);
  EXPECT_EQ(of("redis", "-LOADING Redis is loading the dataset in memory\r\n"),
            servers::Greeting::kNotYet);
  EXPECT_EQ(of("redis", "E\0\0"s), servers::Greeting::kIsNoSuchServer);
}

// What is configured, and why, is told to people in the same words.
TEST(Engines, SettingsStandInTheirDocument) {
  std::ifstream in("docs/guides/databases.md");
  const std::string document(std::istreambuf_iterator<char>(in), {});
  for (const servers::Engine& engine : servers::AllEngines()) {
    for (const servers::Setting& setting : engine.settings) {
      const std::string value =
          setting.value.empty() ? "empty" : absl::StrCat("`", setting.value, "`");
      EXPECT_THAT(document, HasSubstr(absl::StrCat("| ", engine.title, ": `", setting.name, "` | ",
                                                   value, " | ", setting.why, " |")));
    }
  }
}

TEST(Engines, ListenOnLoopbackOnly) {
  for (const servers::Engine& engine : servers::AllEngines()) {
    const auto address = std::ranges::find(engine.settings, "127.0.0.1"s, &servers::Setting::value);
    ASSERT_TRUE(address != engine.settings.end()) << engine.name;
    EXPECT_THAT(address->name, testing::AnyOf("listen_addresses", testing::StartsWith("bind")));
  }
  EXPECT_EQ(servers::FindEngine("oracle"), nullptr);
}

// What a message of PostgreSQL's protocol says of its length is its length.
TEST(Engines, PostgresIsGreetedInItsProtocol) {
  const std::string& hello = servers::FindEngine("postgres")->hello;
  ASSERT_GT(hello.size(), 8u);
  EXPECT_EQ(hello.substr(0, 3), "\0\0\0"s);
  EXPECT_EQ(static_cast<size_t>(hello[3]), hello.size());
  EXPECT_EQ(hello.substr(hello.size() - 2), "\0\0"s);
}

TEST(KnockTimes, AreRareUntilTheServerLogsSomething) {
  const auto at = [](int ms) {
    return servers::KnockTimes::Clock::time_point(std::chrono::milliseconds(ms));
  };
  servers::KnockTimes times(at(0));
  std::vector<int> knocks;
  size_t log_bytes = 0;
  for (int ms = 0; ms < 1000; ms += 10) {
    if (ms == 600) ++log_bytes;
    if (!times.IsDue(at(ms), log_bytes)) continue;
    knocks.push_back(ms);
    times.Knocked(at(ms), ++log_bytes);  // it logs each knock
  }
  EXPECT_THAT(knocks, testing::ElementsAre(0, 250, 500, 600, 620, 870));
}

}  // namespace
}  // namespace hexad::launcher
