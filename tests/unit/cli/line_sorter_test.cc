#include "cli/dynamodb/line_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "quorum/base/prng.h"

namespace hexad::cli {
namespace {

TEST(LineSorter, SortsByTheBytesOfTheKeysAndKeepsTheOrderOfEqualOnes) {
  constexpr std::string_view kBytes("\0a\x7f\x80\xff", 5);
  auto sorter = LineSorter::Create();
  ASSERT_EQ(sorter.status(), absl::OkStatus());
  Prng prng(1);
  std::vector<std::tuple<std::string, uint64_t>> expected;
  for (uint64_t line = 0; line < 2000; ++line) {
    std::string key(prng.Below(4), '\0');
    for (char& byte : key) byte = kBytes[prng.Below(kBytes.size())];
    ASSERT_EQ(sorter->Add(key, {key, line % 7, line}), absl::OkStatus());
    expected.emplace_back(key, line);
  }
  std::ranges::sort(expected);
  for (const auto& [key, line] : expected) {
    const PlacedLine next = sorter->Next().value().value_or(PlacedLine{"the end"});
    ASSERT_EQ(std::tie(next.text, next.line), std::tie(key, line));
    ASSERT_EQ(next.file, line % 7);
  }
  EXPECT_FALSE(sorter->Next().value().has_value());
}

}  // namespace
}  // namespace hexad::cli
