#include "compute/core/read_ahead.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace hexad::compute {
namespace {

TEST(ReadAheadTest, AScanFindsEveryPageAskedForBeforeItComes) {
  ReadAhead ahead(128);
  uint64_t asked_to = 0;
  int calls = 0;
  for (uint32_t page = 100; page < 5000; ++page) {
    EXPECT_TRUE(page < 103 || asked_to > page) << page << " waits for a round trip";
    const ReadAhead::Range range = ahead.Read(PageNo(page));
    if (range.end <= range.first) continue;
    EXPECT_TRUE(asked_to == 0 || asked_to == range.first) << "each page is asked for once";
    EXPECT_LE(range.end, page + 1 + 128);
    asked_to = range.end;
    ++calls;
  }
  EXPECT_LT(calls, 4900 / 50) << "many at once";
}

TEST(ReadAheadTest, PagesThatBelongToSomethingElseDoNotEndAScan) {
  ReadAhead ahead(128);
  uint64_t asked_to = 0;
  for (uint32_t page = 0; page < 1000; page += page % 10 == 9 ? 4 : 1) {
    EXPECT_TRUE(page <= 10 || asked_to > page) << page;
    ahead.Read(PageNo(90'000 + page * 37));  // an index, here and there
    asked_to = std::max(asked_to, ahead.Read(PageNo(page)).end);
  }
}

// As the kernel passes on PostgreSQL's parallel scan: each range of 256 pages begins before the last
// one has ended.
TEST(ReadAheadTest, TheWorkersOfAParallelScanShareOneWindow) {
  ReadAhead ahead(128);
  std::vector<int> asked(30'000);
  uint32_t unprepared = 0;
  const auto read = [&](uint32_t first, uint32_t count) {
    for (uint32_t page = first; page < first + count; ++page) {
      unprepared += page > 2000 && asked[page] == 0 ? 1 : 0;
      const ReadAhead::Range range = ahead.Read(PageNo(page));
      for (uint64_t at = range.first; at < range.end; ++at) ++asked.at(at);
    }
  };
  for (uint32_t start = 256; start < 100 * 256; start += 256) {
    read(start + 256, 1);
    read(start + 1, 4);
    read(start - 26, 26);
    read(start + 5, 225);
  }
  EXPECT_LT(unprepared, 100U) << "only the page that a worker jumps to";
  EXPECT_EQ(*std::max_element(asked.begin() + 2000, asked.end()), 1);
}

TEST(ReadAheadTest, JumpsFetchNoMoreThanWasRead) {
  ReadAhead ahead(128);
  for (uint32_t page = 0; page < 5000; ++page) ahead.Read(PageNo(page));
  uint64_t fetched = 0;
  for (uint32_t page = 5200; page < 500'000; page += 200) {
    const ReadAhead::Range range = ahead.Read(PageNo(page));
    fetched += range.end - range.first;
  }
  EXPECT_LE(fetched, 5 * ahead.limit());
}

TEST(ReadAheadTest, ASecondScanIsReadAheadToItsEnd) {
  ReadAhead ahead(128);
  for (int scan = 0; scan < 2; ++scan) {
    uint64_t asked_to = 0;
    for (uint32_t page = 0; page < 5000; ++page) {
      ASSERT_TRUE(page < 3 || asked_to > page) << scan << ": " << page;
      asked_to = std::max(asked_to, ahead.Read(PageNo(page)).end);
    }
  }
}

TEST(ReadAheadTest, NothingIsReadAheadOfWhoReadsHereAndThere) {
  ReadAhead ahead(128);
  for (uint32_t i = 0; i < 1000; ++i) {
    const ReadAhead::Range range = ahead.Read(PageNo(i * 7919 % 100'003));
    EXPECT_GE(range.first, range.end) << i;
  }
}

TEST(ReadAheadTest, AVerySmallCacheIsLeftToThePagesInUse) {
  ReadAhead ahead(0);
  for (uint32_t page = 0; page < 100; ++page) {
    const ReadAhead::Range range = ahead.Read(PageNo(page));
    EXPECT_GE(range.first, range.end);
  }
}

}  // namespace
}  // namespace hexad::compute
