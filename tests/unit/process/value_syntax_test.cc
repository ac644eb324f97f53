#include "process/value_syntax.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hexad::process {
namespace {

using testing::ElementsAre;

TEST(ValueSyntax, Durations) {
  EXPECT_EQ(ParseDuration("0"), absl::ZeroDuration());
  EXPECT_EQ(ParseDuration("0.5ms"), absl::Microseconds(500));
  EXPECT_EQ(ParseDuration("+.5s"), absl::Milliseconds(500));
  EXPECT_EQ(ParseDuration("30min"), ParseDuration("30m"));
  EXPECT_EQ(ParseDuration("1w2d3h"), absl::Hours(219));
  EXPECT_EQ(ParseDuration("1 min 35 s"), absl::Seconds(95));
  EXPECT_EQ(ParseDuration("640 µs"), absl::Microseconds(640));
  for (const char* bad :
       {"", "5", "s", "-5s", "5x", "1.2.3s", "1,5s", "5M", "1e3s", "inf", "300000d", "5s5"}) {
    EXPECT_EQ(ParseDuration(bad), std::nullopt) << bad;
  }
}

TEST(ValueSyntax, Sizes) {
  EXPECT_EQ(ParseByteSize("4096"), 4096U);
  EXPECT_EQ(ParseByteSize("1k"), 1024U);
  EXPECT_EQ(ParseByteSize("1kB"), 1000U);
  EXPECT_EQ(ParseByteSize("8G"), ParseByteSize("8GiB"));
  EXPECT_EQ(ParseByteSize("1.1 GB"), 1'100'000'000U);
  EXPECT_EQ(ParseByteSize("1,536 MiB"), ParseByteSize("1.5gib"));
  EXPECT_EQ(ParseByteSize("18446744073709551615"), UINT64_MAX);
  EXPECT_EQ(ParseByteRate("2MB/s"), 2'000'000U);
  for (const char* bad :
       {"", "GB", "-1", "1.5", "1,5GB", "1PB", "1 G B", "18446744073709551616", "16777216TiB"}) {
    EXPECT_EQ(ParseByteSize(bad), std::nullopt) << bad;
  }
}

TEST(ValueSyntax, Lists) {
  EXPECT_THAT(SplitList("a, b\r\nc d\n"), ElementsAre("a", "b", "c", "d"));
  EXPECT_THAT(SplitList("a,b,\n"), ElementsAre("a", "b"));
  EXPECT_THAT(SplitList("a,,"), ElementsAre("a", ""));
  EXPECT_THAT(SplitList(",a"), ElementsAre("", "a"));
  EXPECT_THAT(SplitList(","), ElementsAre(""));
}

}  // namespace
}  // namespace hexad::process
