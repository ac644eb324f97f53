// The recipes of database servers: what they answer, and the script that finds, makes, adopts or refuses
// data, with an engine that costs nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "launcher/engines/engine.h"
#include "launcher/engines/knock_times.h"
#include "launcher/engines/serve_script.h"
#include "launcher/machine/explain.h"

namespace hexad::launcher {
namespace {

using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsSubsetOf;
using testing::Not;

// Writes what it does into its data.
constexpr char kScript[] = R"sh(
find_programs() { version=7; }
make_data() { echo made >"$1/log"; [ ! -e ../fail ]; }
leave_parent() { echo "left $(cat volume)" >>data/log; }
prepare() { echo prepared >>data/log; }
serve() { become /bin/echo serves "$@"; }
)sh";

Engine Fake() {
  Engine engine;
  engine.name = "fake";
  engine.settings = {{"safe", "yes", "always"}};
  engine.words = [](const std::string& name, const std::string& value) -> std::vector<std::string> {
    return {absl::StrCat("--", name, "=", value)};
  };
  engine.script = kScript;
  return engine;
}

class ServeScript : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad-engines-XXXXXX";
    root_ = mkdtemp(pattern.data());
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  // What it prints, and how it ends.
  std::string Serve(const std::string& volume, const std::vector<std::string>& options = {},
                    const Engine& engine = Fake()) {
    std::string line = absl::StrCat("cd ", root_, " && ");
    const Serving serving{
        .volume = volume, .user = "", .temporary = root_, .port = 17, .options = options};
    for (const std::string& word : CommandToServe(engine, serving)) {
      absl::StrAppend(&line, " ", Quoted(word));
    }
    FILE* run = popen(absl::StrCat("(", line, ") 2>&1").c_str(), "r");
    std::array<char, 4096> read{};
    std::string said;
    while (fgets(read.data(), read.size(), run) != nullptr) said += read.data();
    exit_code_ = WEXITSTATUS(pclose(run));
    return said;
  }
  std::string Log() const {
    std::ifstream in(root_ + "/fake/data/log");
    return {std::istreambuf_iterator<char>(in), {}};
  }

  std::string root_;
  int exit_code_ = -1;
};

TEST_F(ServeScript, MakesDataOnceAndThenServesIt) {
  EXPECT_THAT(Serve("shop", {"--safe=no"}), HasSubstr("serves --safe=yes --port=17 --safe=no\n"));
  EXPECT_EQ(Log(), "made\nprepared\n");
  EXPECT_EQ(Serve("shop"), "serves --safe=yes --port=17\n");
  EXPECT_EQ(Log(), "made\nprepared\nprepared\n");
}

TEST_F(ServeScript, DataThatIsHalfMadeIsMadeAgain) {
  std::ofstream(root_ + "/fail") << "";
  EXPECT_THAT(Serve("shop"), Not(HasSubstr("serves")));
  EXPECT_NE(exit_code_, 0);
  EXPECT_EQ(Log(), "");
  std::filesystem::remove(root_ + "/fail");
  EXPECT_THAT(Serve("shop"), HasSubstr("serves"));
  EXPECT_EQ(Log(), "made\nprepared\n");
}

TEST_F(ServeScript, ACloneLeavesItsParentOnce) {
  Serve("shop");
  Serve("dev");
  Serve("dev");
  EXPECT_EQ(Log(), "made\nprepared\nleft shop\nprepared\nprepared\n");
}

TEST_F(ServeScript, DataOfAnotherEngineIsRefused) {
  std::filesystem::create_directories(root_ + "/redis/data");
  EXPECT_EQ(Serve("shop"),
            "hexad: volume shop holds data of redis, not of fake.  Next: hexad redis shop\n");
  EXPECT_EQ(exit_code_, kRefusesData);
  EXPECT_FALSE(std::filesystem::exists(root_ + "/fake"));
}

TEST_F(ServeScript, AFolderOfNoEngineIsLeftAlone) {
  std::filesystem::create_directories(root_ + "/photos/data");
  Serve("shop");
  EXPECT_EQ(exit_code_, 0);
}

TEST_F(ServeScript, DataOfAVersionThatIsNotInstalledIsRefused) {
  std::filesystem::create_directories(root_ + "/postgres/data");
  std::ofstream(root_ + "/postgres/data/PG_VERSION") << "8\n";
  EXPECT_EQ(Serve("shop", {}, Postgres()),
            "hexad: volume shop holds data of PostgreSQL 8, which is not installed.  "
            "Next: apt-get install postgresql-8\n");
  EXPECT_EQ(exit_code_, kRefusesData);
}

TEST(Engines, UnderstandWhatServersSay) {
  const auto of = [](const char* engine, const std::string& answer) {
    return FindEngine(engine)->understand(answer);
  };
  EXPECT_EQ(of("postgres", "R\0\0\0\x08\0\0\0\0"s), Greeting::kServes);
  EXPECT_EQ(of("postgres", "E\0\0\0\x50SFATAL\0VFATAL\0C57P03\0Mthe database"s), Greeting::kNotYet);
  EXPECT_EQ(of("postgres", "E\0\0\0\x50SFATAL\0VFATAL\0C53300\0Mtoo many"s), Greeting::kServes);
  EXPECT_EQ(of("postgres", "HTTP/1.1 400"), Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("mariadb",
               "\x64\0\0\0\x0a"
               "10.11.19-MariaDB"s),
            Greeting::kServes);
  EXPECT_EQ(of("mariadb", ""), Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("mariadb", "+PONG\r\n"), Greeting::kIsNoSuchServer);
  EXPECT_EQ(of("redis", "+PONG\r\n"), Greeting::kServes);
  EXPECT_EQ(of("redis", "-LOADING Redis is loading the dataset in memory\r\n"), Greeting::kNotYet);
  EXPECT_EQ(of("redis", "E\0\0"s), Greeting::kIsNoSuchServer);
}

// What is configured, and why, is told to people in the same words.
TEST(Engines, SettingsStandInTheirDocument) {
  std::ifstream in("docs/engines.md");
  const std::string document(std::istreambuf_iterator<char>(in), {});
  for (const Engine& engine : AllEngines()) {
    for (const Setting& setting : engine.settings) {
      const std::string value =
          setting.value.empty() ? "empty" : absl::StrCat("`", setting.value, "`");
      EXPECT_THAT(document, HasSubstr(absl::StrCat("| ", engine.title, ": `", setting.name, "` | ",
                                                   value, " | ", setting.why, " |")));
    }
  }
}

TEST(Engines, ListenOnLoopbackOnly) {
  for (const Engine& engine : AllEngines()) {
    const auto command =
        CommandToServe(engine, {.volume = "v", .user = "", .temporary = "/t", .port = 7081});
    const std::vector<std::string> words(command.begin() + 8, command.end());
    if (engine.name == "postgres") {
      EXPECT_THAT((std::vector<std::string>{"listen_addresses=127.0.0.1", "port=7081"}),
                  IsSubsetOf(words));
    } else if (engine.name == "mariadb") {
      EXPECT_THAT((std::vector<std::string>{"--bind-address=127.0.0.1", "--port=7081"}),
                  IsSubsetOf(words));
    } else {
      EXPECT_THAT((std::vector<std::string>(words.begin(), words.begin() + 2)),
                  ElementsAre("--bind", "127.0.0.1"));
    }
  }
  EXPECT_EQ(FindEngine("oracle"), nullptr);
}

// What a message of PostgreSQL's protocol says of its length is its length.
TEST(Engines, PostgresIsGreetedInItsProtocol) {
  const std::string& hello = FindEngine("postgres")->hello;
  ASSERT_GT(hello.size(), 8u);
  EXPECT_EQ(hello.substr(0, 3), "\0\0\0"s);
  EXPECT_EQ(static_cast<size_t>(hello[3]), hello.size());
  EXPECT_EQ(hello.substr(hello.size() - 2), "\0\0"s);
}

TEST(KnockTimes, AreRareUntilTheServerLogsSomething) {
  const auto at = [](int ms) {
    return KnockTimes::Clock::time_point(std::chrono::milliseconds(ms));
  };
  KnockTimes times(at(0));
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
