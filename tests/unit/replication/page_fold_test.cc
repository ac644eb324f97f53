#include "replication/core/page_fold.h"

#include <gtest/gtest.h>

#include <deque>

#include "quorum/base/prng.h"

namespace hexad::mirror {
namespace {

using quorum::RecordKind;

constexpr uint32_t kFoldPageSize = 4096;
constexpr uint32_t kFoldPages = 4;

quorum::RecordView RandomRecord(Prng& prng, std::string& payload) {
  quorum::RecordView record;
  record.page = PageNo(static_cast<uint32_t>(prng.Below(kFoldPages)));
  record.kind = static_cast<RecordKind>(1 + prng.Below(6));
  const auto below = [&](uint32_t n) { return static_cast<uint32_t>(prng.Below(n)); };
  if (record.kind == RecordKind::kPageImage)
    payload.assign(kFoldPageSize, static_cast<char>('a' + below(26)));
  if (record.kind == RecordKind::kShift)
    quorum::AppendShift({below(8), 8 + below(8), 1 + below(8)}, payload);
  if (record.kind == RecordKind::kDelta || record.kind == RecordKind::kNewPage) {
    quorum::AppendDeltaRange(below(16), std::to_string(below(1000)), payload);
  }
  record.payload = payload;
  return record;
}

TEST(PageFold, EqualsApplyingEachRecord) {
  const std::string zeros(kFoldPageSize, '\0');
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    Prng prng(seed);
    std::vector<std::string> expected(kFoldPages, std::string(kFoldPageSize, 'x'));
    std::vector<std::string> folded = expected;
    std::deque<std::string> payloads;
    PageFold fold(kFoldPageSize);
    for (uint64_t count = prng.Below(12); count > 0; --count) {
      const quorum::RecordView record = RandomRecord(prng, payloads.emplace_back());
      fold.Add(record);
      const uint32_t end =
          record.kind == RecordKind::kTruncate ? kFoldPages : record.page.value() + 1;
      for (uint32_t page = record.page.value(); page < end; ++page)
        ApplyRecord(record, expected[page]);
    }
    std::vector<compute::PageSnapshot> before;
    for (const PageNo page : fold.PagesToRead()) before.push_back({folded[page.value()], Lsn()});
    std::fill(folded.begin() + fold.truncated_from().value_or(PageNo(kFoldPages)).value(),
              folded.end(), zeros);
    const absl::Status built =
        fold.Build(before, [&](PageNo page, const std::string*, const std::string& after) {
          folded[page.value()] = after;
        });
    ASSERT_TRUE(built.ok()) << built;
    ASSERT_TRUE(folded == expected) << "seed " << seed;
  }
}

TEST(PageFold, RefusesARecordOfAnotherPageSize) {
  const std::string image(size_t{2} * kFoldPageSize, 'x');
  quorum::RecordView record;
  record.kind = RecordKind::kPageImage;
  record.payload = image;
  PageFold fold(kFoldPageSize);
  fold.Add(record);
  EXPECT_TRUE(
      absl::IsDataLoss(fold.Build({}, [](PageNo, const std::string*, const std::string&) {})));
}

}  // namespace
}  // namespace hexad::mirror
