#include "compute/cache/core/cache_index.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <map>
#include <string>

#include "compute/cache/core/cache_reads.h"
#include "compute/cache/core/warm_up.h"
#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

constexpr uint64_t kSlotBytes = CacheSlot::kUnitBytes;

class CacheIndexTest : public ::testing::Test {
 protected:
  // A file that keeps the newest `limit` entries.
  void Store(const CacheBatch& batch, uint64_t limit = UINT32_MAX) {
    CacheReport report{CacheReport::Stored()};
    for (const CacheEntry& entry : batch.entries) {
      report.batch->emplace_back(entry.page, CacheSlot(file_.size() * kSlotBytes, kSlotBytes));
      file_.push_back(entry.page_lsn);
    }
    report.oldest = (file_.size() - std::min(file_.size(), limit)) * kSlotBytes;
    index_.Update(report);
  }
  void Add(uint32_t page, uint64_t limit = UINT32_MAX) {
    index_.Offer(PageNo(page), Lsn(1), "page");
    if (const auto batch = index_.TakeBatch()) Store(*batch, limit);
  }
  std::optional<Lsn> VersionOf(PageNo page) const {
    if (const CacheEntry* pending = index_.FindPending(page)) return pending->page_lsn;
    const auto slot = index_.FindStored(page);
    return slot.has_value() ? std::optional(file_[slot->position() / kSlotBytes]) : std::nullopt;
  }

  CacheIndex index_{{.batch_pages = 1, .queue_bytes = 400}};
  std::vector<Lsn> file_;
};

TEST_F(CacheIndexTest, HasExactlyTheVersionsThatNoRecordHasTouched) {
  constexpr uint32_t kPages = 12;
  Prng prng(1);
  std::map<PageNo, Lsn> model;
  std::optional<CacheBatch> batch;
  for (uint64_t step = 1; step < 5000; ++step) {
    const PageNo page(static_cast<uint32_t>(prng.Below(kPages)));
    if (prng.OneIn(2)) {
      index_.Offer(page, model.try_emplace(page, step).first->second, "page");
    } else if (prng.OneIn(2)) {
      index_.Forget(page);
      model.erase(page);
    } else if (prng.OneIn(8)) {
      index_.ForgetFrom(page);
      model.erase(model.lower_bound(page), model.end());
    } else if (batch.has_value()) {
      ASSERT_FALSE(index_.TakeBatch().has_value());
      Store(*std::exchange(batch, std::nullopt));
    } else {
      batch = index_.TakeBatch();
    }
    index_.CheckInvariants();
    for (uint32_t at = 0; at < kPages; ++at) {
      const auto known = model.find(PageNo(at));
      ASSERT_EQ(VersionOf(PageNo(at)),
                known == model.end() ? std::nullopt : std::optional(known->second));
    }
  }
}

TEST_F(CacheIndexTest, StoresAnUnchangedPageAgainOnlyBeforeItExpires) {
  Add(7);
  Add(7);
  EXPECT_EQ(file_.size(), 1u);
  index_.Update({.refresh_below = kSlotBytes});
  Add(7);
  EXPECT_EQ(index_.FindStored(PageNo(7))->position(), kSlotBytes);
}

TEST_F(CacheIndexTest, IsBoundedByTheFileAndNotByTheVolume) {
  for (uint32_t page = 0; page < 10'000; ++page) Add(page, 100);
  EXPECT_LE(index_.stored_pages(), 120u);
  EXPECT_FALSE(index_.FindStored(PageNo(9'899)).has_value());
  EXPECT_TRUE(index_.FindStored(PageNo(9'900)).has_value());
}

TEST_F(CacheIndexTest, QueuesABoundedNumberOfPagesForAHungDisk) {
  for (uint32_t page = 0; page < 1000; ++page) index_.Offer(PageNo(page), Lsn(1), "page");
  EXPECT_FALSE(index_.has_room());
  EXPECT_EQ(index_.TakeBatch()->entries.size(), 100u);
}

TEST(CacheIndex, QueuesMorePagesIfTheyAreCompressedButNotWithoutLimit) {
  for (const auto& [size, fit] : {std::pair(4096, 10U), {1024, 40U}, {1, 80U}}) {
    CacheIndex index({.batch_pages = 1, .queue_bytes = 40960});
    const BytesRef record = BytesRef::Own(std::string(size, 'x'));
    for (uint32_t page = 0; page < 100; ++page) {
      index.Arrive({PageNo(page), Lsn(1), record, quorum::PageForm::kRecord}, 4096);
    }
    EXPECT_EQ(index.TakeBatch()->entries.size(), fit);
  }
}

// A sanitizer's allocator does not report to mallinfo2; the release build checks this.
TEST_F(CacheIndexTest, TakesAtMost32BytesPerPage) {
  constexpr uint32_t kPages = 20'000;
  file_.reserve(kPages);
  Prng prng(1);
  const size_t before = mallinfo2().uordblks;
  for (uint32_t i = 0; i < kPages; ++i) Add(static_cast<uint32_t>(prng.Next()));
  const size_t per_page = (mallinfo2().uordblks - before) / kPages;
  RecordProperty("bytes_per_page", static_cast<int>(per_page));
  EXPECT_LE(per_page, 32u);
}

TEST(CacheIndex, StaysWithinItsMemory) {
  CacheIndex index({.batch_pages = 1, .max_pages = 50});
  for (uint32_t page = 0; page < 1000; ++page) {
    index.Offer(PageNo(page), Lsn(1), "page");
    ASSERT_TRUE(index.TakeBatch().has_value());
    index.Update({CacheReport::Stored{{PageNo(page), CacheSlot(page * kSlotBytes, kSlotBytes)}}});
  }
  EXPECT_EQ(index.stored_pages(), 50u);
  EXPECT_FALSE(index.has_room());
}

TEST(CacheSlot, HoldsTheLargestPageAfterYearsOfWriting) {
  const CacheSlot slot(uint64_t{1} << 54, 65'536 + 32);
  EXPECT_EQ(slot.position(), uint64_t{1} << 54);
  EXPECT_EQ(slot.bytes(), 65'568u);
}

TEST(WarmUp, ConsecutiveMissesCountOnce) {
  WarmUp warm_up({.warm_up_pages = 64, .warm_up_after = 2, .warm_up_rate = 0});
  const Instant now(1);
  for (uint32_t page = 0; page < 500; ++page)
    ASSERT_EQ(warm_up.Missed(PageNo(page), 0, now).end, 0u);
  EXPECT_EQ(warm_up.Missed(PageNo(900), 0, now).end, 0u);
  EXPECT_EQ(warm_up.Missed(PageNo(70), 0, now).end, 128u);
}

TEST(WarmUp, NeedsManyMissesAndFrequentOnes) {
  WarmUp warm_up(
      {.warm_up_pages = 64, .warm_up_runs = 16, .warm_up_after = 100, .warm_up_rate = 10});
  Instant now(1);
  for (int i = 0; i < 100; ++i) ASSERT_EQ(warm_up.Missed(PageNo(70), 0, now).end, 0u);
  const WarmUp::Run run = warm_up.Missed(PageNo(70), 0, now);
  EXPECT_EQ(run.first, 64u);
  EXPECT_EQ(run.end, 128u);
  EXPECT_EQ(warm_up.Missed(PageNo(70), 1024, now).end, 0u) << "enough is in flight";
  now = now + Duration::Seconds(2);
  EXPECT_EQ(warm_up.Missed(PageNo(70), 0, now).end, 0u);
}

}  // namespace
}  // namespace hexad::compute
