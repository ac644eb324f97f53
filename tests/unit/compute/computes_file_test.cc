// The list of computes, as people type it.
#include "compute/server/computes_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace hexad::compute {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

absl::StatusOr<ComputesFile> ComputesFrom(const std::string& text) {
  const std::string path = testing::TempDir() + std::to_string(getpid()) + "-computes";
  std::ofstream(path) << text;
  auto computes = ReadComputes(path);
  std::filesystem::remove(path);
  return computes;
}

TEST(ComputesFile, CommentsTabsAndEditorsDoNotChangeTheList) {
  for (const char* text :
       {"w h:1\n\ns h:2\n", "# the writer first\nw h:1\ns h:2 # spare", "#old h:1\nw h:1\ns h:2\n",
        "w\th:1\ns\th:2\n", "\xef\xbb\xbfw h:1\r\ns h:2\r\n"}) {
    const auto computes = ComputesFrom(text);
    ASSERT_TRUE(computes.ok()) << computes.status();
    EXPECT_THAT(computes->addresses, ElementsAre(Pair("s", "h:2"), Pair("w", "h:1"))) << text;
    EXPECT_THAT(computes->warnings, ElementsAre()) << text;
  }
}

TEST(ComputesFile, WarnsOfABadPortAndOfAnEmptyList) {
  EXPECT_THAT(ComputesFrom("s h:1\nw h:709O\n").value().warnings,
              ElementsAre(HasSubstr("computes:2: \"h:709O\" is not HOST:PORT")));
  EXPECT_THAT(ComputesFrom("").value().warnings,
              ElementsAre(HasSubstr("computes: no compute is listed")));
}

TEST(ComputesFile, AnErrorNamesTheLine) {
  for (const char* text : {"\na\n", "\na 7000\n", "\na h:1 more\n", "a h:1\na h:2\n"}) {
    const absl::Status status = ComputesFrom(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
    EXPECT_THAT(status.ToString(), HasSubstr("computes:2: "));
  }
}

}  // namespace
}  // namespace hexad::compute
