// Redo generation against the plain thing: the changes of an MTR done to pages one after the other.
#include "compute/core/redo_generator.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <set>
#include <string>

namespace hexad::compute {
namespace {

using quorum::PageChange;
using quorum::RecordKind;
using quorum::RecordView;

constexpr uint32_t kPageSize = 4096;
constexpr uint32_t kPagesPerPg = 4;
constexpr uint32_t kPages = 12;  // three PGs

// Twelve pages of different bytes, page p with page LSN p + 1.
class Volume {
 public:
  explicit Volume(const std::string& first_page = std::string(kPageSize, 'a'))
      : cache(kPageSize, size_t{1} << 30, Lsn(kPages)) {
    for (uint32_t p = 0; p < kPages; ++p) {
      pages.push_back(p == 0 ? first_page : std::string(kPageSize, static_cast<char>('a' + p)));
      cache.Insert(PageNo(p), {Lsn(p + 1), pages.back()}, Lsn(kPages));
    }
  }
  std::span<const PageChange> Generate(const Mtr& mtr) {
    return generator.Generate(mtr, cache, kPages / kPagesPerPg);
  }

  PageCache cache;
  RedoGenerator generator{kPageSize, kPagesPerPg};
  std::vector<std::string> pages;
};

// The dumb twin: each change at once, in order.
void DoPlainly(const Mtr& mtr, std::vector<std::string>& pages) {
  for (const Mtr::Change& change : mtr.changes()) {
    if (change.kind == RecordKind::kTruncate) {
      for (uint32_t p = change.page.value(); p < pages.size(); ++p)
        pages[p].assign(kPageSize, '\0');
    } else if (change.kind == RecordKind::kNewPage) {
      pages[change.page.value()].assign(kPageSize, '\0');
    } else {
      pages[change.page.value()].replace(change.offset, change.length, mtr.BytesOf(change));
    }
  }
}

void ApplyAll(std::span<const PageChange> changes, std::vector<std::string>& pages) {
  for (const PageChange& change : changes) {
    RecordView record;
    record.page = change.page;
    record.kind = change.kind;
    record.payload = change.payload;
    ASSERT_TRUE(quorum::CheckPayload(record, kPageSize).ok());
    if (change.kind == RecordKind::kNop) continue;
    const uint32_t page = change.page.value();
    if (change.kind != RecordKind::kTruncate) {
      quorum::ApplyRecord(record, pages[page]);
      continue;
    }
    // A truncate speaks of its own PG only.
    const uint32_t end = (page / kPagesPerPg + 1) * kPagesPerPg;
    for (uint32_t p = page; p < end; ++p) pages[p].assign(kPageSize, '\0');
  }
}

TEST(RedoGenerator, ChangesOfOnePageBecomeOneRecord) {
  Volume volume;
  Mtr mtr(kPageSize);
  ASSERT_TRUE(mtr.Write(PageNo(3), 100, "later").ok());
  ASSERT_TRUE(mtr.Write(PageNo(2), 0, "other").ok());
  ASSERT_TRUE(mtr.Write(PageNo(3), 10, "earlier").ok());
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_EQ(changes[0].page, PageNo(2));
  EXPECT_EQ(changes[0].page_prev, Lsn(3));
  EXPECT_EQ(changes[1].page, PageNo(3));
  EXPECT_EQ(changes[1].page_prev, Lsn(4));
  EXPECT_EQ(changes[1].payload.size(), 2 * quorum::kDeltaRangeHeaderBytes + 5 + 7);
}

TEST(RedoGenerator, OverlappingRangesBecomeOneWithTheLaterBytes) {
  Volume volume;
  Mtr mtr(kPageSize);
  ASSERT_TRUE(mtr.Write(PageNo(0), 10, "aaaaaa").ok());
  ASSERT_TRUE(mtr.Write(PageNo(0), 12, "bb").ok());
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 1u);
  quorum::DeltaReader reader(changes[0].payload);
  quorum::DeltaRange range;
  ASSERT_TRUE(reader.Next(range));
  EXPECT_EQ(range.offset, 10u);
  EXPECT_EQ(range.bytes, "aabbaa");
  EXPECT_FALSE(reader.Next(range));
}

TEST(RedoGenerator, ManySmallRangesBecomeAnImage) {
  Volume volume;
  Mtr mtr(kPageSize);
  for (uint32_t at = 0; at < kPageSize; at += 4) ASSERT_TRUE(mtr.Write(PageNo(1), at, "z").ok());
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 1u);
  EXPECT_EQ(changes[0].kind, RecordKind::kPageImage);
  EXPECT_EQ(changes[0].payload.substr(0, 5), "zbbbz") << "over the page as it was";
}

TEST(RedoGenerator, AWriteOfNearlyAPageBecomesAnImage) {
  for (const uint32_t length : {3800U, 3900U}) {
    Volume volume;
    Mtr mtr(kPageSize);
    ASSERT_TRUE(mtr.Write(PageNo(1), 10, std::string(length, 'z')).ok());
    const auto changes = volume.Generate(mtr);
    ASSERT_EQ(changes.size(), 1u);
    EXPECT_EQ(changes[0].kind, length == 3900 ? RecordKind::kPageImage : RecordKind::kDelta);
    std::vector<std::string> expected = volume.pages;
    DoPlainly(mtr, expected);
    ApplyAll(changes, volume.pages);
    EXPECT_EQ(volume.pages, expected);
  }
}

TEST(RedoGenerator, ATruncateIsOneRecordPerPgThatItTouches) {
  Volume volume;
  Mtr mtr(kPageSize);
  mtr.Truncate(PageNo(6));
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_EQ(changes[0].page, PageNo(6));
  EXPECT_EQ(changes[1].page, PageNo(8));
}

TEST(RedoGenerator, AnMtrThatChangesNothingIsANop) {
  Volume volume;
  Mtr mtr(kPageSize);
  mtr.Truncate(PageNo(kPages));
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 1u);
  EXPECT_EQ(changes[0].kind, RecordKind::kNop);
}

TEST(RedoGenerator, AClearedPageNeedNotBeCached) {
  Volume volume;
  Mtr mtr(kPageSize);
  ASSERT_TRUE(mtr.Write(PageNo(90), 0, "undone").ok());
  mtr.Clear(PageNo(90), 2);
  ASSERT_TRUE(mtr.Write(PageNo(91), 5, "new").ok());
  ASSERT_TRUE(mtr.Write(PageNo(1), 0, "old").ok());
  const PagesOfMtr pages = PagesOf(mtr);
  EXPECT_EQ(pages.read, std::vector<PageNo>{PageNo(1)});
  EXPECT_EQ(pages.highest, PageNo(91));
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 3u);
  EXPECT_EQ(changes[1].kind, RecordKind::kNewPage);
  EXPECT_EQ(changes[1].payload, "");
  EXPECT_EQ(changes[2].kind, RecordKind::kNewPage);
  EXPECT_EQ(changes[2].payload.size(), quorum::kDeltaRangeHeaderBytes + 3);
}

TEST(Mtr, RefusesWhatLeavesThePage) {
  Mtr mtr(kPageSize);
  EXPECT_TRUE(absl::IsInvalidArgument(mtr.Write(PageNo(0), kPageSize - 1, "xy")));
  EXPECT_TRUE(absl::IsInvalidArgument(mtr.Write(PageNo(0), 0xffffffff, "x")));
  EXPECT_TRUE(absl::IsInvalidArgument(mtr.Write(PageNo(0), 0, "")));
  EXPECT_TRUE(absl::IsInvalidArgument(mtr.WriteImage(PageNo(0), "short")));
  EXPECT_TRUE(mtr.empty());
  EXPECT_TRUE(mtr.Write(PageNo(0), kPageSize - 1, "x").ok());
}

// A page as B-trees lay them out: cell pointers from byte 8 on, all different.
std::string PageOfPointers(uint32_t cells) {
  std::string page(kPageSize, '\0');
  for (uint32_t cell = 0; cell < cells; ++cell) {
    page[8 + 2 * cell] = static_cast<char>(cell * 7919 >> 8);
    page[9 + 2 * cell] = static_cast<char>(cell * 7919);
  }
  return page;
}

// The payload of the shift that turns one page into another that differs in its pointers.
size_t ShiftBytes(const std::string& before, const std::string& after) {
  Volume volume(before);
  Mtr mtr(kPageSize);
  EXPECT_TRUE(mtr.Write(PageNo(0), 8, std::string_view(after).substr(8, 1000)).ok());
  const auto changes = volume.Generate(mtr);
  EXPECT_EQ(changes.size(), 1u);
  EXPECT_EQ(changes[0].kind, RecordKind::kShift);
  ApplyAll(changes, volume.pages);
  EXPECT_EQ(volume.pages[0], after);
  return changes[0].payload.size();
}

TEST(RedoGenerator, PointersThatMakeRoomForOneAreNotInTheLog) {
  const std::string before = PageOfPointers(400);
  std::string after = before;
  after.insert(20, "!!").resize(kPageSize);
  EXPECT_LT(ShiftBytes(before, after), 50u);
}

TEST(RedoGenerator, NorAreThoseThatCloseAGap) {
  const std::string before = PageOfPointers(400);
  std::string after = before;
  after.erase(20, 2).resize(kPageSize);
  EXPECT_LT(ShiftBytes(before, after), 50u);
}

// An MTR's end is all that anybody sees, so what a truncate undid is not in the log, and what comes
// after it has zeros beneath it: bytes that stood there before have not moved anywhere.
TEST(RedoGenerator, ATruncateLeavesNothingOfWhatCameBeforeIt) {
  Volume volume;
  Mtr mtr(kPageSize);
  ASSERT_TRUE(mtr.Write(PageNo(0), 0, std::string(40, 'x')).ok());
  ASSERT_TRUE(mtr.Write(PageNo(6), 0, "undone").ok());
  mtr.Truncate(PageNo(5));
  ASSERT_TRUE(mtr.Write(PageNo(0), 0, std::string(40, 'a')).ok());
  ASSERT_TRUE(mtr.Write(PageNo(7), 0, std::string(40, 'h')).ok());
  const auto changes = volume.Generate(mtr);
  ASSERT_EQ(changes.size(), 4u);
  EXPECT_EQ(changes[0].kind, RecordKind::kTruncate);
  EXPECT_EQ(changes[1].kind, RecordKind::kTruncate);
  EXPECT_EQ(changes[2].page, PageNo(0));
  EXPECT_EQ(changes[3].page, PageNo(7));
  EXPECT_EQ(changes[3].kind, RecordKind::kDelta);
  std::vector<std::string> plainly = volume.pages;
  DoPlainly(mtr, plainly);
  ApplyAll(changes, volume.pages);
  EXPECT_EQ(volume.pages, plainly);
}

// Of few letters, those of the pages among them, so that bytes often stand beside their new place.
Mtr RandomMtr() {
  Mtr mtr(kPageSize);
  const auto changes = *rc::gen::inRange(1, 30);
  const auto pages = *rc::gen::inRange<uint32_t>(1, kPages + 1);
  for (int i = 0; i < changes; ++i) {
    const PageNo page(*rc::gen::inRange<uint32_t>(0, pages));
    const char byte = *rc::gen::element('a', 'b', 'x', '\0');
    const auto kind = *rc::gen::inRange(0, 14);
    if (kind == 0) {
      mtr.Truncate(page);
    } else if (kind > 11) {
      mtr.Clear(page, *rc::gen::inRange<uint32_t>(1, kPages - page.value() + 1));
    } else if (kind == 1) {
      EXPECT_TRUE(mtr.WriteImage(page, std::string(kPageSize, byte)).ok());
    } else {
      const auto offset = *rc::gen::inRange<uint32_t>(0, 200);
      const auto length = *rc::gen::inRange<size_t>(1, kind == 2 ? kPageSize - 200 : 40);
      EXPECT_TRUE(mtr.Write(page, offset, std::string(length, byte)).ok());
    }
  }
  return mtr;
}

RC_GTEST_PROP(RedoGeneratorTwin, RecordsDoWhatTheChangesDo, ()) {
  Volume volume;
  const Mtr mtr = RandomMtr();
  std::vector<std::string> plainly = volume.pages;
  DoPlainly(mtr, plainly);
  const auto changes = volume.Generate(mtr);
  std::vector<std::string> applied = volume.pages;
  ApplyAll(changes, applied);
  RC_ASSERT(applied == plainly);

  std::set<PageNo> written;
  for (const PageChange& change : changes) {
    if (change.kind == RecordKind::kTruncate || change.kind == RecordKind::kNop) {
      RC_ASSERT(written.empty());
      continue;
    }
    RC_ASSERT(written.insert(change.page).second);
    const bool anew = change.kind == RecordKind::kNewPage;
    RC_ASSERT(change.page_prev == (anew ? Lsn::None() : Lsn(change.page.value() + 1)));
    RC_ASSERT(change.payload.size() <= kPageSize + (anew ? quorum::kDeltaRangeHeaderBytes : 0));
  }
}

}  // namespace
}  // namespace hexad::compute
