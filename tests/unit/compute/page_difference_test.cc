// The ranges between two images of a page, against a search that compares every byte.
#include "compute/core/deltas/page_difference.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

using ByteRanges = std::vector<std::pair<size_t, size_t>>;  // first, end

ByteRanges ByteByByte(const std::string& before, const std::string& after) {
  ByteRanges ranges;
  for (size_t at = 0; at < after.size(); ++at) {
    if (before[at] == after[at]) continue;
    if (ranges.empty() || at - ranges.back().second > quorum::kDeltaRangeHeaderBytes) {
      ranges.emplace_back(at, at);
    }
    ranges.back().second = at + 1;
  }
  return ranges;
}

TEST(PageDifference, BridgesOnlyGapsThatCostLessThanARange) {
  constexpr uint32_t kSize = 4096;
  const std::string before(kSize, 'o');
  Prng prng(1);
  for (int round = 0; round < 500; ++round) {
    std::string after = before;
    for (size_t at = kSize - prng.Below(400); at < kSize + 200; at += 1 + prng.Below(8)) {
      after[at % kSize] = 'x';
    }
    Mtr mtr(kSize);
    WriteDifference(PageNo(7), before, after, mtr);
    ByteRanges written;
    for (const Mtr::Change& change : mtr.changes()) {
      written.emplace_back(change.offset, change.offset + change.length);
    }
    ASSERT_EQ(written, ByteByByte(before, after)) << "round " << round;
  }
}

TEST(PageDifference, ANewPageIsAnImageOnlyIfItsRangesTakeOverHalfOfIt) {
  const std::string zeros(4096, '\0');
  std::string page = zeros;
  size_t log_bytes = 0;
  for (size_t at = 3; at < page.size(); at += 8) {
    page.replace(at, 2, "xx");
    log_bytes += 2 + quorum::kDeltaRangeHeaderBytes;
    ASSERT_EQ(TakesAnImage(zeros, page), log_bytes > page.size() / 2) << at;
  }
}

}  // namespace
}  // namespace hexad::compute
