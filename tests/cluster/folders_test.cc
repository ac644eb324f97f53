// A cluster's folder under an owner's hands: copied, renamed, put back, with lost files, with a
// quote in its name. What works on a folder is found, and nothing else is touched.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <regex>

#include "absl/strings/str_cat.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;

constexpr int kFailed = 1;

// A cluster in a folder whose name a shell would take apart.
class Folders : public testing::Test {
 protected:
  void SetUp() override {
    fs::create_directories(fs::path(folder_).parent_path());
    const Outcome up = In(folder_, {"up"});
    ASSERT_EQ(up.exit_code, 0) << up.Said();
  }
  void TearDown() override { In(folder_, {"down", "--wipe"}); }

  static Outcome In(const std::string& folder, std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--dir", folder});
    return Hexad(arguments);
  }
  static size_t UpIn(const std::string& folder) {
    const nlohmann::json status = In(folder, {"status", "--json"}).Json();
    return static_cast<size_t>(std::ranges::count_if(
        status.at("nodes"), [](const nlohmann::json& node) { return node.at("state") == "up"; }));
  }
  std::string Beside(const std::string& name) const {
    return fs::path(folder_).parent_path() / name;
  }
  // A running node may delete a file during the copy.
  static void Copy(const std::string& from, const std::string& to) {
    std::error_code error;
    const absl::Status copied = process::WaitUntil({"a copy", process::Millis(60'000), ""}, [&] {
      fs::remove_all(to);
      fs::copy(from, to, fs::copy_options::recursive, error);
      return !error;
    });
    EXPECT_TRUE(copied.ok()) << error.message();
  }

  const ScratchFolder scratch_;
  const std::string folder_ = scratch_.root() + "/it's a project/.hexad";
  const Guardian guardian_{scratch_.root(), folder_};
};

TEST_F(Folders, SuggestedCommandsCanBePasted) {
  const Outcome status = In(folder_, {"status"});
  const std::string line = status.out.substr(status.out.find("Try:  ") + 6);
  const std::regex kCommand("hexad (.*?)(    |\n)");
  size_t pasted = 0;
  for (std::sregex_iterator at(line.begin(), line.end(), kCommand), end; at != end; ++at) {
    const std::string command = (*at)[1];
    if (command.starts_with("bench") || command.starts_with("verify")) continue;
    const std::string plan = command.starts_with("kill") ? " --dry-run" : "";
    const Outcome done =
        RunProgram({"/bin/sh", "-c", absl::StrCat("'", BinDir(), "/hexad' ", command, plan)});
    EXPECT_EQ(done.exit_code, 0) << command << "\n" << done.Said();
    ++pasted;
  }
  EXPECT_GE(pasted, 2u) << status.out;
}

TEST_F(Folders, CommandsOnACopyNeverTouchTheOriginal) {
  ASSERT_EQ(In(folder_, {"sql", "create table t(a int); insert into t values (1)"}).exit_code, 0);
  const std::string copy = Beside("backup");
  Copy(folder_, copy);
  EXPECT_EQ(UpIn(copy), 0u);
  EXPECT_EQ(In(copy, {"sql", "insert into t values (99)"}).exit_code, kFailed);
  EXPECT_EQ(In(copy, {"volume", "drop", "main", "--force"}).exit_code, kFailed);
  EXPECT_EQ(In(copy, {"kill", "n1"}).exit_code, kFailed);
  EXPECT_EQ(In(copy, {"down", "--wipe"}).exit_code, 0);
  EXPECT_FALSE(fs::exists(copy));
  EXPECT_EQ(UpIn(folder_), 6u);
  EXPECT_THAT(In(folder_, {"sql", "select a from t"}).out, Not(HasSubstr("99")));
}

TEST_F(Folders, ACopyRunsBesideItsOriginal) {
  ASSERT_EQ(In(folder_, {"sql", "create table t(a int); insert into t values (1)"}).exit_code, 0);
  ASSERT_EQ(In(folder_, {"down"}).exit_code, 0);
  const std::string copy = Beside("copy");
  Copy(folder_, copy);
  ASSERT_EQ(In(folder_, {"up"}).exit_code, 0);
  const Outcome up = In(copy, {"up"});
  EXPECT_EQ(up.exit_code, 0) << up.Said();
  EXPECT_THAT(up.out, HasSubstr("belong to another cluster"));
  EXPECT_EQ(In(copy, {"sql", "insert into t values (99)"}).exit_code, 0);
  EXPECT_THAT(In(copy, {"sql", "select a from t"}).out, HasSubstr("99"));
  EXPECT_THAT(In(folder_, {"sql", "select a from t"}).out, Not(HasSubstr("99")));
  EXPECT_EQ(In(copy, {"down", "--wipe"}).exit_code, 0);
  EXPECT_EQ(UpIn(folder_), 6u);
}

// A backup is put in the place of a folder that is still in use.
TEST_F(Folders, ProcessesStayWithTheFolderThatTheyWorkIn) {
  const std::string old = Beside("renamed");
  fs::rename(folder_, old);
  EXPECT_EQ(UpIn(old), 6u);
  Copy(old, folder_);
  EXPECT_EQ(UpIn(folder_), 0u);
  EXPECT_EQ(In(folder_, {"down", "--wipe"}).exit_code, 0);
  EXPECT_EQ(UpIn(old), 6u);
  EXPECT_EQ(In(old, {"down"}).exit_code, 0);
  EXPECT_EQ(UpIn(old), 0u);
}

TEST_F(Folders, WhatDoctorSeesDownStopsAlsoWithoutItsNotes) {
  fs::remove_all(folder_ + "/pids");
  fs::create_directory(folder_ + "/pids");
  EXPECT_EQ(UpIn(folder_), 6u);
  EXPECT_EQ(In(folder_, {"doctor"}).exit_code, 0);
  EXPECT_THAT(In(folder_, {"up"}).out, HasSubstr("everything is already running"));
  const Outcome down = In(folder_, {"down", "--json"});
  EXPECT_EQ(down.Json().at("stopped"), 7) << down.Said();
  EXPECT_TRUE(launcher::ProcessesIn(folder_).empty());
}

}  // namespace
}  // namespace hexad::cluster_test
