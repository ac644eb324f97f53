// The short forms of a page: when a segment chooses one, and what a reader makes of it.
#include "storage-node/log/short_page.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "quorum/log/compressed_payload.h"
#include "quorum/whole_page.h"

namespace hexad::storage_node {
namespace {

class ShortPage : public testing::Test {
 protected:
  using Form = quorum::PageForm;
  static constexpr uint32_t kBytes = 4096;
  static constexpr PageNo kNumber{3};
  static constexpr TimelineId kOfParent{1};
  static constexpr TimelineId kOfClone{2};

  ShortPage() {
    plan_.page = kNumber;
    plan_.page_size = kBytes;
    plan_.visible = {{kOfClone, Lsn(10), Lsn(19)}, {kOfParent, Lsn(1), Lsn(5)}};
    plan_.takes_any_form = true;
  }

  // Fills the page with the letter, compressed.
  static std::string Filling(Lsn lsn, char letter,
                             quorum::RecordKind kind = quorum::RecordKind::kNewPage) {
    std::string payload;
    quorum::AppendDeltaRange(0, std::string(kBytes, letter), payload);
    quorum::RecordView record;
    record.lsn = lsn;
    record.page = kNumber;
    record.epoch_number = 1;
    record.kind = kind;
    record.payload = payload;
    quorum::PayloadBuffer buffer;
    std::string encoded;
    quorum::EncodeRecord(quorum::Compress(record, buffer), encoded);
    return encoded;
  }
  static std::string Made(const quorum::PageRead& answer, PageNo page = kNumber) {
    const auto whole = quorum::WholePage(answer, page, kBytes);
    return std::string(whole.ok() ? whole->page.view() : "refused");
  }
  static quorum::PageRead Answer(Form form, const std::string& bytes) {
    return {Lsn(4), Lsn(4), BytesRef::Own(bytes), 0, form};
  }

  ReadPlan plan_;
};

TEST_F(ShortPage, AHotRecordTravelsCompressedToReadersThatTakeIt) {
  plan_.hot = {{kOfClone, Lsn(11), BytesRef::Own(Filling(Lsn(11), 'a'))}};
  const quorum::PageRead answer = ShortHotPage(plan_).value();
  EXPECT_LT(answer.page.size(), 200U);
  EXPECT_EQ(Made(answer), std::string(kBytes, 'a'));
  plan_.takes_any_form = false;
  EXPECT_FALSE(ShortHotPage(plan_).has_value());
  EXPECT_FALSE(ShortStoredPage(plan_, {}).has_value());
}

TEST_F(ShortPage, AParentsHotRecordCountsOnlyIfTheCloneHasStoredNothing) {
  plan_.hot = {{kOfParent, Lsn(4), BytesRef::Own(Filling(Lsn(4), 'a'))}};
  EXPECT_FALSE(ShortHotPage(plan_).has_value());
  EXPECT_EQ(Made(ShortStoredPage(plan_, {}).value()), std::string(kBytes, 'a'));
  EXPECT_FALSE(ShortStoredPage(plan_, {{kOfClone, Lsn(12), VersionKind::kImage, {}}}).has_value());
  const BytesRef run = BytesRef::Own(Filling(Lsn(12), 'b'));
  EXPECT_FALSE(ShortStoredPage(plan_, {{kOfClone, Lsn(12), VersionKind::kRun, run}}).has_value());
}

TEST_F(ShortPage, AParentsRunCountsUpToTheFork) {
  const BytesRef run = BytesRef::Own(Filling(Lsn(4), 'a') + Filling(Lsn(11), 'b'));
  const auto answer = ShortStoredPage(plan_, {{kOfParent, Lsn(4), VersionKind::kRun, run}});
  EXPECT_EQ(Made(answer.value()), std::string(kBytes, 'a'));
}

TEST_F(ShortPage, ZerosTakeNoBytes) {
  const auto answer =
      ShortStoredPage(plan_, {{kOfClone, Lsn(12), VersionKind::kImage, {}}}).value();
  EXPECT_TRUE(answer.page.empty());
  EXPECT_EQ(answer.page_lsn, Lsn(12));
  EXPECT_EQ(Made(answer), std::string(kBytes, '\0'));
}

TEST_F(ShortPage, AReaderRefusesBytesThatDoNotMakeItsPage) {
  const std::string sound = Filling(Lsn(4), 'a');
  ASSERT_EQ(Made(Answer(Form::kRecord, sound)), std::string(kBytes, 'a'));
  EXPECT_EQ(Made(Answer(Form::kRecord, sound), PageNo(4)), "refused");
  EXPECT_EQ(Made(Answer(Form::kZeros, sound)), "refused");
  EXPECT_EQ(Made(Answer(Form::kWhole, "")), "refused");
  std::string no_lz4 = sound.substr(0, quorum::kRecordHeaderBytes);
  no_lz4.resize(sound.size(), '\xff');
  for (const std::string& bytes : {std::string(), sound + "x", no_lz4, Filling(Lsn(5), 'a'),
                                   Filling(Lsn(4), 'a', quorum::RecordKind::kDelta),
                                   Filling(Lsn(4), 'a', quorum::RecordKind::kPageImage)}) {
    EXPECT_EQ(Made(Answer(Form::kRecord, bytes)), "refused");
  }
}

}  // namespace
}  // namespace hexad::storage_node
