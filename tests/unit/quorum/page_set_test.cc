// PageSet against a bit mask.
#include "quorum/sets/page_set.h"

#include <gtest/gtest.h>

#include <bit>

namespace hexad::quorum {
namespace {

constexpr uint32_t kBits = 7;

PageSet SetOf(uint32_t mask) {
  PageSet set;
  for (uint32_t page = 0; page < kBits; ++page) {
    if ((mask >> page & 1) != 0) set.Append({page, page + 1});
  }
  return set;
}

TEST(PageSet, AgreesWithABitMask) {
  for (uint32_t a = 0; a < 1 << kBits; ++a) {
    ASSERT_EQ(SetOf(a).size(), static_cast<uint64_t>(std::popcount(a)));
    for (uint32_t page = 0; page <= kBits; ++page) {
      ASSERT_EQ(SetOf(a).Contains(PageNo(page)), (a >> page & 1) != 0);
    }
    for (uint32_t b = 0; b < 1 << kBits; ++b) {
      ASSERT_TRUE(Union(SetOf(a), SetOf(b)) == SetOf(a | b)) << a << " " << b;
      ASSERT_TRUE(Intersection(SetOf(a), SetOf(b)) == SetOf(a & b)) << a << " " << b;
    }
  }
}

TEST(PageSet, KeepsItsLowestRanges) {
  PageSet set = SetOf(0b1101011);
  set.LimitRanges(2);
  EXPECT_TRUE(set == SetOf(0b1011));
}

}  // namespace
}  // namespace hexad::quorum
