// Pages through the engine's header: growth, truncates, old read points, and a cache that is
// smaller than what is asked of it.
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

// One UPDATE of a table that is far larger than the cache.
TEST_F(EngineTest, AnMtrMayTouchMorePagesThanTheCacheHolds) {
  Create();
  OpenOptions small;
  small.cache_bytes = 4 * 4096;
  const auto volume = OpenTestVolume(*cluster_, small);
  ASSERT_NE(volume, nullptr);
  for (const std::string text : {"first", "again"}) {  // from no page, and from pages in storage
    Mtr mtr = volume->BeginMtr();
    for (uint32_t page = 0; page < 40; ++page) EXPECT_TRUE(mtr.Write(PageNo(page), 7, text).ok());
    const auto commit = volume->Commit(std::move(mtr));
    ASSERT_TRUE(commit.ok()) << text << ": " << commit.status();
    EXPECT_TRUE(volume->WaitDurable(*commit, kPatience).ok());
  }
}

TEST_F(EngineTest, AVolumeGrowsByItself) {
  Create({.pages_per_pg = 4});
  auto volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  const auto far = Put(*volume, 17, "in the fifth PG");
  ASSERT_TRUE(far.ok()) << far.status();
  EXPECT_EQ(volume->Status().manifest.pgs.size(), 5u);
  ASSERT_TRUE(Put(*volume, 2, "in the first").ok());
  Mtr both = volume->BeginMtr();
  ASSERT_TRUE(both.Write(PageNo(1), 0, "both").ok());
  ASSERT_TRUE(both.Write(PageNo(16), 0, "both").ok());
  const auto lsn = volume->Commit(std::move(both));
  ASSERT_TRUE(lsn.ok()) << lsn.status();
  ASSERT_TRUE(volume->WaitDurable(*lsn, kPatience).ok());
  volume.reset();
  volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  EXPECT_EQ(volume->Status().manifest.pgs.size(), 5u);
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(17)), 15), "in the fifth PG");
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(2)), 12), "in the first");
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(16)), 4), "both");
}

TEST_F(EngineTest, TruncatedPagesReadAsZeros) {
  Create({.pages_per_pg = 4});
  auto volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  for (uint32_t page = 0; page < 10; ++page) ASSERT_TRUE(Put(*volume, page, "old").ok());
  Mtr mtr = volume->BeginMtr();
  mtr.Truncate(PageNo(3));
  ASSERT_TRUE(mtr.Write(PageNo(5), 0, "new").ok());
  const auto lsn = volume->Commit(std::move(mtr));
  ASSERT_TRUE(lsn.ok()) << lsn.status();
  const auto check = [&] {
    EXPECT_EQ(Text(*volume->ReadNewest(PageNo(2)), 3), "old");
    EXPECT_EQ(volume->ReadNewest(PageNo(3))->page, std::string(4096, '\0'));
    EXPECT_EQ(Text(*volume->ReadNewest(PageNo(5)), 3), "new");
    EXPECT_EQ(volume->ReadNewest(PageNo(9))->page, std::string(4096, '\0'));
  };
  check();
  ASSERT_TRUE(volume->WaitDurable(*lsn, kPatience).ok());
  volume.reset();
  volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  check();
}

// A database that grows asks nobody for its new pages, once one answer has told where they begin.
TEST_F(EngineTest, PagesThatWereNeverWrittenAreNotRead) {
  Create();
  {
    const auto volume = OpenTestVolume(*cluster_);
    ASSERT_NE(volume, nullptr);
    for (uint32_t page = 0; page < 20; ++page) ASSERT_TRUE(Put(*volume, page, "old").ok());
    EXPECT_LE(volume->Statistics().cache_misses, 1u);
  }
  const auto volume = OpenTestVolume(*cluster_);  // another writer knows nothing yet
  ASSERT_NE(volume, nullptr);
  ASSERT_TRUE(Put(*volume, 20, "new").ok());
  EXPECT_EQ(volume->Statistics().cache_misses, 1u);
  for (uint32_t page = 21; page < 40; ++page) ASSERT_TRUE(Put(*volume, page, "new").ok());
  EXPECT_EQ(volume->Statistics().cache_misses, 1u);
  const auto old = volume->ReadNewest(PageNo(19));
  ASSERT_TRUE(old.ok()) << old.status();
  EXPECT_EQ(Text(*old, 3), "old");
}

// Empty pages below the highest that was ever written may be anything until they are read.
TEST_F(EngineTest, EmptyPagesAreReadAhead) {
  Create();
  const auto volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  ASSERT_TRUE(Put(*volume, 30, "far").ok());
  ASSERT_TRUE(volume->ReadNewest(PageNo(1)).ok());
  EXPECT_TRUE(Eventually([&] { return volume->Statistics().cache_bytes >= 18 * 4096; }));
  EXPECT_EQ(volume->Statistics().cache_bytes, 18 * 4096);  // nobody asked for the pages after them
  const uint64_t misses = volume->Statistics().cache_misses;
  ASSERT_TRUE(Put(*volume, 2, "there already").ok());
  EXPECT_EQ(volume->Statistics().cache_misses, misses);
}

// The newest version of a page is zeros then, and its LSN says that they are too new.
TEST_F(EngineTest, WhatATruncateTookIsReadableFromBefore) {
  Create();
  OpenOptions small;
  small.cache_bytes = 4 * 4096;  // pages come back from storage
  const auto volume = OpenTestVolume(*cluster_, small);
  ASSERT_NE(volume, nullptr);
  for (uint32_t page = 0; page < 20; ++page) ASSERT_TRUE(Put(*volume, page, "old").ok());
  const auto view = volume->PinReadPoint();
  Mtr mtr = volume->BeginMtr();
  mtr.Truncate(PageNo(0));
  const auto lsn = volume->Commit(std::move(mtr));
  ASSERT_TRUE(lsn.ok()) << lsn.status();
  ASSERT_TRUE(volume->WaitDurable(*lsn, kPatience).ok());
  for (uint32_t page = 0; page < 20; ++page) {
    EXPECT_EQ(volume->ReadNewest(PageNo(page))->page_lsn, *lsn);
    EXPECT_EQ(Text(*volume->ReadPage(PageNo(page), view->read_point()), 3), "old") << page;
  }
}

TEST_F(EngineTest, AnOldReadPointStaysReadableWhileItIsPinned) {
  Create();
  OpenOptions small;
  small.cache_bytes = 4 * 4096;  // pages come back from storage
  auto volume = OpenTestVolume(*cluster_, small);
  ASSERT_NE(volume, nullptr);
  for (uint32_t page = 0; page < 40; ++page) {
    ASSERT_TRUE(Put(*volume, page, "old " + std::to_string(page)).ok());
  }
  const auto view = volume->PinReadPoint();
  for (uint32_t page = 0; page < 40; ++page) ASSERT_TRUE(Put(*volume, page, "new").ok());
  for (uint32_t page = 0; page < 40; ++page) {
    const std::string wanted = "old " + std::to_string(page);
    const auto old = volume->ReadPage(PageNo(page), view->read_point());
    ASSERT_TRUE(old.ok()) << old.status();
    EXPECT_EQ(Text(*old, wanted.size()), wanted);
    const auto newest = volume->ReadNewest(PageNo(page));
    ASSERT_TRUE(newest.ok()) << newest.status();
    EXPECT_EQ(Text(*newest, 3), "new");
  }
  EXPECT_GT(volume->Statistics().cache_misses, 40u);
  EXPECT_LE(volume->Statistics().cache_bytes, 2 * small.cache_bytes);
}

}  // namespace
}  // namespace hexad::compute
