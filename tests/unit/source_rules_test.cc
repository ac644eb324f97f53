// Rules for every source that no compiler checks. Each is tried on planted violations first: a checker
// that cannot fail proves nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "tests/unit/source_text.h"

namespace hexad {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr char kThisFile[] = "tests/unit/source_rules_test.cc";  // it quotes what it looks for

// Who reads this tree has its docs/ and the two papers, and nothing else.
std::vector<std::string> ForeignCitations(const std::string& path, const std::string& text) {
  static const RE2 kForeign(R"(\b(DESIGN|FAULTS|CLI\.md|AURORA\.md|STYLE\.md)\b)");
  std::string match;
  if (!RE2::PartialMatch(text, kForeign, &match)) return {};
  return {path + " cites " + match};
}

// A test waits for an event, with a deadline; time alone proves nothing. Only tests/cluster, whose
// events happen in other processes, may look again after a while.
std::vector<std::string> Sleeps(const std::string& path, const std::string& text) {
  static const RE2 kSleep(R"(\b(sleep_for|sleep_until|u?sleep|nanosleep|SleepFor)(\s*)\()");
  std::vector<std::string> found;
  if (!path.starts_with("tests/") || path.starts_with("tests/cluster/")) return found;
  std::string match;
  const std::string code = WithoutComments(text);
  if (RE2::PartialMatch(code, kSleep, &match)) found.push_back(path + " calls " + match);
  return found;
}

// Channels have one maker, so that they have one set of limits and no proxy. Those of tests that play
// a foreign client, and of the bare floor, are their own.
std::vector<std::string> ForeignChannels(const std::string& path, const std::string& text) {
  if (path == "proto/channel.cc" || path.starts_with("bench/floor/") || path.starts_with("tests/"))
    return {};
  static const RE2 kCreate(R"(\bCreate(Custom)?Channel\b)");
  if (!RE2::PartialMatch(WithoutComments(text), kCreate)) return {};
  return {path + " makes a channel; proto::Connect does that"};
}

// The deadlines of absl's mutexes and condition variables follow the wall clock: when that is set back,
// they come as much too late. process::CondVar follows the monotonic clock.
std::vector<std::string> WallClockWaits(const std::string& path, const std::string& text) {
  static const RE2 kWait(R"(\b([A-Z]\w*With(Timeout|Deadline))(\s*)\()");
  std::string match;
  const std::string code = WithoutComments(text);
  if (path.starts_with("tests/") || !RE2::PartialMatch(code, kWait, &match)) return {};
  return {path + " calls " + match};
}

// std::istreambuf_iterator throws when a read fails, and nobody catches that. process::ReadFile says why.
std::vector<std::string> ThrowingReads(const std::string& path, const std::string& text) {
  const bool throws = WithoutComments(text).find("istreambuf_iterator") != std::string::npos;
  if (path.starts_with("tests/") || !throws) return {};
  return {path + " reads by std::istreambuf_iterator"};
}

// A lock or pin is released with the temporary that holds it.
std::vector<std::string> DiscardedGuards(const std::string& path, const std::string& text) {
  static const RE2 kDiscard(R"(RETURN_IF_ERROR\(.*\b(Lock|Pin)\w*\(.*\)\.status\(\)\))");
  if (!RE2::PartialMatch(WithoutComments(text), kDiscard)) return {};
  return {path + " releases a lock or pin at once"};
}

TEST(SourceRules, CatchAPlantedDiscardedLock) {
  EXPECT_THAT(DiscardedGuards("x.cc", "RETURN_IF_ERROR(dir.Lock().status());"), SizeIs(1));
  EXPECT_THAT(DiscardedGuards("x.cc", "ASSIGN_OR_RETURN(auto lock, dir.Lock());"), IsEmpty());
}

TEST(SourceRules, CatchAPlantedSleep) {
  EXPECT_THAT(Sleeps("tests/unit/x.cc", "std::this_thread::sleep_for(kPause);"),
              ElementsAre("tests/unit/x.cc calls sleep_for"));
  EXPECT_THAT(Sleeps("tests/contract/x.cc", "usleep(10);"), SizeIs(1));
  EXPECT_THAT(Sleeps("tests/model/x.cc", "absl::SleepFor(pause);"), SizeIs(1));
  EXPECT_THAT(Sleeps("tests/unit/x.cc", "// no sleep(1) here\nint asleep(int);"), IsEmpty());
  EXPECT_THAT(Sleeps("tests/cluster/x.cc", "std::this_thread::sleep_for(kPause);"), IsEmpty());
}

TEST(SourceRules, CatchAPlantedChannel) {
  EXPECT_THAT(ForeignChannels("cli/x.cc", "grpc::CreateChannel(address, credentials)"), SizeIs(1));
  EXPECT_THAT(ForeignChannels("cli/x.cc", "grpc::CreateCustomChannel(a, b, c)"), SizeIs(1));
  EXPECT_THAT(ForeignChannels("cli/x.cc", "proto::Connect(address)"), IsEmpty());
}

TEST(SourceRules, CatchAPlantedCitation) {
  EXPECT_THAT(ForeignCitations("quorum/x.h", "// (DESIGN section 8)\n"),
              ElementsAre("quorum/x.h cites DESIGN"));
  EXPECT_THAT(ForeignCitations("docs/x.md", "see FAULTS.md, row 3"), SizeIs(1));
  EXPECT_THAT(ForeignCitations("tests/sim/x.h", "// FAULTS in brackets"), SizeIs(1));
  EXPECT_THAT(ForeignCitations("docs/x.md", "see docs/recovery.md; a design"), IsEmpty());
}

TEST(SourceRules, CatchAPlantedWait) {
  EXPECT_THAT(WallClockWaits("compute/x.cc", "changed.WaitWithTimeout(&mutex, kPause);"),
              ElementsAre("compute/x.cc calls WaitWithTimeout"));
  EXPECT_THAT(WallClockWaits("compute/x.cc", "mutex.AwaitWithDeadline(here, late);"), SizeIs(1));
  EXPECT_THAT(WallClockWaits("compute/x.cc", "changed.WaitUntil(&mutex, late);"), IsEmpty());
  EXPECT_THAT(WallClockWaits("launcher/x.cc", "redisConnectWithTimeout(h, p, t);"), IsEmpty());
}

// Two headers that define one name of one namespace break no build: the linker takes either of them, and
// code reads the other one's value.
std::vector<std::string> TwiceDefined(const std::map<std::string, std::string>& headers) {
  static const RE2 kNamespace(R"(\nnamespace ([\w:]+) \{)");
  static const RE2 kConstant(R"(\ninline constexpr [^=;{(\n]*?\b(k\w+))");
  std::map<std::string, std::string> defined;  // names, and the headers that do it
  std::vector<std::string> found;
  for (const auto& [path, text] : headers) {
    std::string space;
    if (!RE2::PartialMatch(text, kNamespace, &space)) continue;
    space += "::";
    for (const std::string& constant : Matches(text, kConstant)) {
      const std::string name = space + constant;
      const auto [known, is_new] = defined.try_emplace(name, path);
      if (is_new) continue;
      found.push_back(known->second);
      found.back().append(" and ").append(path).append(" define ").append(name);
    }
  }
  return found;
}

TEST(SourceRules, CatchAPlantedSecondDefinition) {
  const std::string one = "#pragma once\n\nnamespace a::b {\n\ninline constexpr int kSize = 1;\n";
  const std::string two = "\nnamespace a::b {\ninline constexpr char kSize[] = \"1\";\n";
  const std::string other = "\nnamespace a {\ninline constexpr int kSize = 3;\n";
  EXPECT_THAT(TwiceDefined({{"1.h", one}, {"2.h", two}, {"3.h", other}}),
              ElementsAre("1.h and 2.h define a::b::kSize"));
}

TEST(SourceRules, EachConstantOfAHeaderIsDefinedOnce) {
  std::map<std::string, std::string> headers;
  for (const std::string& path : Sources(kFolders)) {
    if (path.ends_with(".h")) headers[path] = ReadFile(path);
  }
  EXPECT_THAT(TwiceDefined(headers), IsEmpty());
}

TEST(SourceRules, CatchAPlantedThrowingRead) {
  const std::string read = "std::string text(std::istreambuf_iterator<char>(in), {});";
  EXPECT_THAT(ThrowingReads("cli/x.cc", read), SizeIs(1));
  EXPECT_THAT(ThrowingReads("tests/x.cc", read), IsEmpty());
}

TEST(SourceRules, HoldForEverySource) {
  const std::vector<std::string> sources = Sources(kFolders);
  ASSERT_GT(sources.size(), 60u) << "run from the root of the tree";
  std::vector<std::string> found;
  for (const std::string& path : sources) {
    if (path == kThisFile) continue;
    const std::string text = ReadFile(path);
    for (const auto rule : {Sleeps, ForeignChannels, ForeignCitations, WallClockWaits,
                            ThrowingReads, DiscardedGuards}) {
      for (const std::string& one : rule(path, text)) found.push_back(one);
    }
  }
  EXPECT_THAT(found, IsEmpty());
}

TEST(SourceRules, DocsCiteOnlyDocumentsOfThisTree) {
  std::vector<std::string> files = {"README.md", "ARCHITECTURE.md", "CMakeLists.txt"};
  for (const char* folder : {"docs", "cmake"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      if (entry.is_regular_file()) files.push_back(entry.path().string());
    }
  }
  std::vector<std::string> found;
  for (const std::string& path : files) {
    for (const std::string& one : ForeignCitations(path, ReadFile(path))) found.push_back(one);
  }
  EXPECT_THAT(found, IsEmpty());
}

}  // namespace
}  // namespace hexad
