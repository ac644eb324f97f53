// Line-based input files, as different editors save them.
#include "process/line_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace hexad::process {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Each line with its location, or the error.
std::vector<std::string> Listing(const absl::StatusOr<LineFile>& file) {
  if (!file.ok()) return {std::string(file.status().message())};
  std::vector<std::string> listing;
  for (const Line& line : file->lines) listing.push_back(file->MessageAt(line, line.text));
  return listing;
}

std::vector<std::string> Parsed(const std::string& text) {
  return Listing(ParseLineFile(text, "f"));
}

TEST(LineFile, AcceptsEveryLineEnding) {
  for (const char* text : {"a\n\nb\n", "a\r\n\r\nb\r\n", "a\r\rb\r", "a\n\rb"}) {
    EXPECT_THAT(Parsed(text), ElementsAre("f:1: a", "f:3: b"));
  }
}

TEST(LineFile, SkipsByteOrderMarksOfConcatenatedFiles) {
  EXPECT_THAT(Parsed("\xef\xbb\xbfx\n\xef\xbb\xbf# y\nz"), ElementsAre("f:1: x", "f:3: z"));
}

TEST(LineFile, SkipsBlankLinesAndCommentsButKeepsOtherLinesAsTyped) {
  EXPECT_THAT(Parsed("# Latin-1: \xe4\n \t\n\t #x\n a # b \n"), ElementsAre("f:4:  a # b "));
  EXPECT_THAT(Parsed(""), ElementsAre());
}

TEST(LineFile, WordsEndAtAComment) {
  EXPECT_THAT((Line{1, " a\tb#c  d #e f"}.Words()), ElementsAre("a", "b#c", "d"));
}

TEST(LineFile, NamesAWrongEncoding) {
  EXPECT_THAT(Parsed({"\xff\xfex\0", 4}), ElementsAre(HasSubstr("f: the file is UTF-16")));
  EXPECT_THAT(Parsed({"\xfe\xff\0x", 4}), ElementsAre(HasSubstr("f: the file is UTF-16")));
  EXPECT_THAT(Parsed({"x\0y\0", 4}), ElementsAre(HasSubstr("binary or UTF-16")));
}

TEST(LineFile, StopsAtTheSizeLimit) {
  const auto too_large = ElementsAre(HasSubstr("limit of 4 MiB"));
  EXPECT_THAT(Parsed(std::string(kMaxLineFileBytes, '#')), ElementsAre());
  EXPECT_THAT(Parsed(std::string(kMaxLineFileBytes + 1, '#')), too_large);
  EXPECT_THAT(Listing(ReadLineFile("/dev/zero")), too_large);
}

TEST(LineFile, ReportsWhyAFileCannotBeRead) {
  EXPECT_TRUE(absl::IsNotFound(ReadLineFile(testing::TempDir() + "/no/such/file").status()));
  EXPECT_THAT(Listing(ReadLineFile(testing::TempDir())), ElementsAre(HasSubstr("Is a directory")));
}

TEST(LineFile, QuotedInputIsShortAndShowsInvisibleCharacters) {
  EXPECT_EQ(QuoteInput("x\xc2\xa0y"), R"("x\xc2\xa0y")");
  EXPECT_EQ(QuoteInput(std::string(1000, 'x')), '"' + std::string(80, 'x') + "...\"");
}

}  // namespace
}  // namespace hexad::process
