// What is suggested can be pasted: a real shell takes it apart into the words that were meant.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <string>
#include <vector>

#include "process/messages/explain.h"

namespace hexad::launcher {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// The words that /bin/sh makes of a command line, each ended by a bell.
std::vector<std::string> WordsOf(const std::string& command) {
  const std::string script = "set -- " + command + "\nprintf '%s\\a' \"$@\"";
  FILE* shell = popen(script.c_str(), "r");
  std::vector<std::string> words(1);
  for (int c = fgetc(shell); c != EOF; c = fgetc(shell)) {
    if (c == '\a') {
      words.emplace_back();
    } else {
      words.back() += static_cast<char>(c);
    }
  }
  pclose(shell);
  words.pop_back();
  return words;
}

class Paste : public testing::Test {
 protected:
  ~Paste() override { process::SuggestCommandsFor(process::kDefaultFolder); }
};

TEST_F(Paste, TheDefaultFolderIsNotNamed) {
  EXPECT_EQ(process::Command({"restart", "n3"}), "hexad restart n3");
  EXPECT_EQ(process::Command({"sql", "-c", "select 1"}), "hexad sql -c 'select 1'");
}

TEST_F(Paste, AShellTakesItApartAsItWasMeant) {
  for (const std::string folder :
       {"my project/.hexad", "it's", "a\"b", "$HOME", "`id`", "a;b&c", "~", "*", "a\\b",
        "tab\there", "two\nlines", "", "/plain/.hexad", "\xc3\xa4"}) {
    process::SuggestCommandsFor(folder);
    EXPECT_THAT(WordsOf(process::Command({"kill", "az:c"})),
                ElementsAre("hexad", "kill", "az:c", "--dir", folder));
  }
}

TEST_F(Paste, AFolderIsNeverTakenForAnOption) {
  process::SuggestCommandsFor("-x");
  EXPECT_EQ(process::Command({"up"}), "hexad up --dir ./-x");
}

TEST_F(Paste, ACommandForAnotherClusterKeepsItsOwnFolder) {
  process::SuggestCommandsFor("here");
  EXPECT_EQ(process::Command({"up", "--faults", "--dir", "FOLDER"}),
            "hexad up --faults --dir FOLDER");
}

// String literals that spell a command out, and so neither quote nor name the folder.
std::vector<std::string> SpeltOut(const std::string& text) {
  static const std::regex kLiteral(
      R"re("[^"\n]*\bhexad (up|down|status|doctor|logs|kill|pause|resume|restart|wipe|cut|slow|heal|volume|backtrack|clone|history|sql|sqlite|page|verify|bench|demo)\b[^"\n]*")re");
  const std::string code = std::regex_replace(text, std::regex("//[^\n]*"), "");
  std::vector<std::string> found;
  for (std::sregex_iterator at(code.begin(), code.end(), kLiteral), end; at != end; ++at) {
    found.push_back(at->str());
  }
  return found;
}

TEST_F(Paste, OneFunctionWritesEveryCommand) {
  EXPECT_THAT(SpeltOut("Say(\"next: hexad up\");  // hexad down"),
              ElementsAre("\"next: hexad up\""));
  std::vector<std::string> spelt_out;
  size_t files = 0;
  for (const char* folder : {"cli", "launcher", "control"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      if (entry.path().extension() != ".cc" && entry.path().extension() != ".h") continue;
      if (entry.path() == "cli/verbs/help.cc") continue;  // examples refer to no particular cluster
      ++files;
      std::ifstream in(entry.path());
      for (const std::string& literal : SpeltOut({std::istreambuf_iterator<char>(in), {}})) {
        spelt_out.push_back(entry.path().string() + ": " + literal);
      }
    }
  }
  EXPECT_GT(files, 100u);
  EXPECT_THAT(spelt_out, IsEmpty()) << "process::Command({...}) quotes, and names the folder";
}

}  // namespace
}  // namespace hexad::launcher
