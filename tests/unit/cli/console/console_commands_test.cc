// What a page may run, and when --force works.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "cli/console/command_runner.h"
#include "process/messages/explain.h"

namespace hexad::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Words = std::vector<std::string>;

const Ground kGround{.volume = "main", .clones = {{"dev", {}}}};

TEST(AllowedCommandTest, TheVerbsOfThePage) {
  for (const Words& words : std::vector<Words>{{"kill", "n3"},
                                               {"pause", "az:b", "--force"},
                                               {"resume", "az:b"},
                                               {"restart", "compute"},
                                               {"slow", "n3", "--disk", "50ms", "--net=20ms"},
                                               {"cut", "n1,n2", "az:b", "--one-way"},
                                               {"heal"},
                                               {"up"},
                                               {"clone", "main", "lab", "--at", "-30s"},
                                               {"backtrack", "main", "--to", "812"},
                                               {"volume", "drop", "dev"},
                                               {"postgres", "dev"},
                                               {"redis", "dev", "--stop"},
                                               {"workload", "start", "main"},
                                               {"workload", "stop", "main"}}) {
    EXPECT_TRUE(Allow(words, kGround).ok()) << words[0] << ": " << Allow(words, kGround).status();
  }
}

TEST(AllowedCommandTest, AValueStaysWithItsOption) {
  const auto command = Allow({"backtrack", "main", "--to", "--dir"}, kGround);
  ASSERT_TRUE(command.ok()) << command.status();
  EXPECT_THAT(command->words, ElementsAre("backtrack", "main", "--to=--dir"));
}

TEST(AllowedCommandTest, AllElseIsDenied) {
  for (const Words& words : std::vector<Words>{{},
                                               {""},
                                               {"down"},
                                               {"wipe", "n3", "--force"},
                                               {"sql", "-c", "drop table orders"},
                                               {"--dir", "/elsewhere", "kill", "n3"},
                                               {"kill", "n3", "--dir", "/elsewhere"},
                                               {"kill", "n3", "--dir=/elsewhere"},
                                               {"kill", "n3", "--json"},
                                               {"kill", "n3", "--"},
                                               {"up", "--topology", "/etc/passwd"},
                                               {"up", "--force"},
                                               {"backtrack", "other", "--to", "1"},
                                               {"clone", "other", "lab"},
                                               {"volume", "drop", "main"},
                                               {"volume", "create", "dev"},
                                               {"postgres", "dev", "--port", "5433"},
                                               {"postgres", "dev", "--", "-c", "fsync=off"},
                                               {"mariadb", "dev", "--use-reserve"},
                                               {"workload", "start", "other"},
                                               {"workload", "run", "main"},
                                               {"kill", "n3\n"},
                                               {"kill", std::string(1'000, 'n')}}) {
    EXPECT_TRUE(absl::IsPermissionDenied(Allow(words, kGround).status()))
        << testing::PrintToString(words) << ": " << Allow(words, kGround).status();
  }
}

TEST(AllowedCommandTest, TooManyOrTooFewNamesAreWrongUsage) {
  for (const Words& words : std::vector<Words>{{"kill"},
                                               {"kill", "n3", "n4"},
                                               {"clone", "main"},
                                               {"backtrack", "main", "--to"},
                                               {"postgres"},
                                               {"postgres", "--stop"},
                                               {"postgres", "--stop", "dev"},
                                               {"postgres", "dev", "fsync=off"},
                                               {"workload", "start"}}) {
    EXPECT_EQ(process::ExitCodeOf(Allow(words, kGround).status()), process::ExitCode::kUsage)
        << testing::PrintToString(words);
  }
}

class CommandRunnerTest : public testing::Test {
 protected:
  nlohmann::ordered_json Run(const Words& words, bool dry_run = false) {
    const auto ran = runner_.Run("main", words, dry_run, now_);
    if (ran.ok()) return *ran;
    return {{"error", std::string(ran.status().message())}};
  }

  std::vector<Words> ran_;
  VerbEnd end_{.status = absl::OkStatus(), .lines = {"n3 killed", "n4 killed"}, .printed = {}};
  VolumeMark clone_{.timeline = 7, .vdl = 100};
  CommandRunner::Clock::time_point now_ = CommandRunner::Clock::now();
  CommandRunner runner_{[this](const Words& words) {
                          ran_.push_back(words);
                          return end_;
                        },
                        [this](const std::string&) { return clone_; }};
};

TEST_F(CommandRunnerTest, SaysWhatTheVerbSaidAndHowToUndoIt) {
  const auto ran = Run({"kill", "az:b"});
  EXPECT_EQ(ran["rc"], 0);
  EXPECT_EQ(ran["says"], "n3 killed; n4 killed");
  EXPECT_EQ(ran["undo"], nlohmann::ordered_json::array({"up"}));
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("kill", "az:b")));
}

TEST_F(CommandRunnerTest, ADryRunSaysItsCostAndChangesNothing) {
  end_.printed = {{"cost", {{"text", "writes go on"}, {"bad", false}, {"breaks", false}}}};
  const auto ran = Run({"kill", "n3"}, /*dry_run=*/true);
  EXPECT_EQ(ran["cost"]["text"], "writes go on");
  EXPECT_EQ(ran["undo"], nullptr);
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("kill", "n3", "--dry-run")));
}

TEST_F(CommandRunnerTest, ForceWorksOnlyForAMinuteAfterADryRunOfTheSameCommand) {
  EXPECT_THAT(Run({"kill", "az:b", "--force"}).dump(), HasSubstr("was not asked"));
  Run({"kill", "az:a", "--dry-run"});
  EXPECT_THAT(Run({"kill", "az:b", "--force"}).dump(), HasSubstr("was not asked"));
  Run({"kill", "az:b", "--dry-run"});
  now_ += CommandRunner::kConsent;
  EXPECT_EQ(Run({"kill", "az:b", "--force"})["rc"], 0);
  now_ += std::chrono::seconds(1);
  EXPECT_THAT(Run({"kill", "az:b", "--force"}).dump(), HasSubstr("was not asked"));
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("kill", "az:a", "--dry-run"),
                                ElementsAre("kill", "az:b", "--dry-run"),
                                ElementsAre("kill", "az:b", "--force")));
}

TEST_F(CommandRunnerTest, AWipeNeedsItsDryRunAndDoesNotWaitForTheFilling) {
  EXPECT_THAT(Run({"wipe", "n3"}).dump(), HasSubstr("was not asked"));
  Run({"wipe", "n3", "--dry-run"});
  EXPECT_EQ(Run({"wipe", "n3"})["rc"], 0);
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("wipe", "n3", "--dry-run"),
                                ElementsAre("wipe", "n3", "--no-wait")));
}

TEST_F(CommandRunnerTest, AMenusPreviewIsNoConsent) {
  Run({"kill", "n1"}, /*dry_run=*/true);
  EXPECT_THAT(Run({"kill", "n1", "--force"}).dump(), HasSubstr("was not asked"));
  Run({"wipe", "n1"}, /*dry_run=*/true);
  EXPECT_THAT(Run({"wipe", "n1"}).dump(), HasSubstr("was not asked"));
}

TEST_F(CommandRunnerTest, ADryRunThatFailedIsNoConsent) {
  end_.status = process::WrongUsage({"there is no target 'n9' here", "", ""});
  EXPECT_EQ(Run({"kill", "n9", "--dry-run"})["rc"], 2);
  EXPECT_THAT(Run({"kill", "n9", "--force"}).dump(), HasSubstr("was not asked"));
}

TEST_F(CommandRunnerTest, OnlyItsOwnClonesCanBeDropped) {
  EXPECT_THAT(Run({"volume", "drop", "lab"}).dump(),
              HasSubstr("no clone that this console has made"));
  EXPECT_FALSE(runner_.own_runs().HasCloned(clone_.timeline));
  Run({"clone", "main", "lab"});
  EXPECT_TRUE(runner_.own_runs().HasCloned(clone_.timeline)) << "so its page offers Drop";
  EXPECT_EQ(Run({"volume", "drop", "lab"})["rc"], 0);
  EXPECT_THAT(Run({"volume", "drop", "lab"}).dump(),
              HasSubstr("no clone that this console has made"));
}

TEST_F(CommandRunnerTest, AnotherVolumeUnderAClonesNameIsNotDropped) {
  Run({"clone", "main", "lab"});
  ++clone_.timeline;
  EXPECT_THAT(Run({"volume", "drop", "lab"}).dump(), HasSubstr("another volume has its name"));
  EXPECT_THAT(Run({"volume", "drop", "lab", "--force"}).dump(), HasSubstr("another volume"));
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("clone", "main", "lab")));
}

TEST_F(CommandRunnerTest, UndoLeavesACloneThatWasWrittenTo) {
  const auto undo = Run({"clone", "main", "lab"})["undo"].get<Words>();
  ++clone_.vdl;
  EXPECT_THAT(Run(undo).dump(), HasSubstr("to override: hexad volume drop lab --force"));
  EXPECT_THAT(Run({"volume", "drop", "lab", "--force"}).dump(), HasSubstr("was not asked"));
  Run({"volume", "drop", "lab", "--dry-run"});
  EXPECT_EQ(Run({"volume", "drop", "lab", "--force"})["rc"], 0);
}

TEST_F(CommandRunnerTest, AServerStartsOnlyOnACloneThatHasInheritedItsEngine) {
  EXPECT_THAT(Run({"postgres", "shop"}).dump(), HasSubstr("is not a local clone"));
  EXPECT_THAT(Run({"postgres", "shop", "--stop"}).dump(), HasSubstr("is not a local clone"));
  clone_.clone_engine = "postgres";
  EXPECT_THAT(Run({"redis", "lab"}).dump(), HasSubstr("is not a local clone of a redis volume"));
  end_.printed = {{"connect", "psql -p 7083"}};
  const auto started = Run({"postgres", "lab"});
  EXPECT_THAT(started["says"].get<std::string>(), HasSubstr("psql -p 7083"));
  EXPECT_EQ(Run(started["undo"].get<Words>())["undo"], nullptr);
  EXPECT_THAT(
      ran_, ElementsAre(ElementsAre("postgres", "lab"), ElementsAre("postgres", "lab", "--stop")));
}

TEST_F(CommandRunnerTest, TheAdviceToAskFirstCanBeTyped) {
  EXPECT_THAT(Run({"kill", "az:c", "--force"}).dump(), HasSubstr("hexad kill az:c --dry-run"));
  EXPECT_EQ(Run({"kill", "az:c", "--dry-run"})["undo"], nullptr);
  EXPECT_EQ(Run({"kill", "az:c", "--force"})["rc"], 0);
  EXPECT_THAT(ran_, ElementsAre(ElementsAre("kill", "az:c", "--dry-run"),
                                ElementsAre("kill", "az:c", "--force")));
}

TEST_F(CommandRunnerTest, AFailureIsToldInTheVerbsWords) {
  end_ = {.status = process::Refused({"kill az:b was refused", "writes would stop", "--force"})};
  const auto ran = Run({"kill", "az:b"});
  EXPECT_EQ(ran["rc"], 3);
  EXPECT_EQ(ran["says"], "kill az:b was refused: writes would stop");
  EXPECT_EQ(ran["undo"], nullptr);
}

TEST_F(CommandRunnerTest, GoingBackIsUndoneByReturningToTheNewestCommitThatWasLeft) {
  end_.printed = {
      {"forked_at", {{"lsn", 700}}}, {"backtrack_us", 2'500}, {"newest_invisible", 2'400}};
  EXPECT_EQ(Run({"backtrack", "main", "--to", "700"})["undo"],
            nlohmann::ordered_json::array({"backtrack", "main", "--to", "2400"}));
}

}  // namespace
}  // namespace hexad::console
