#include "files/mount/scan/table_scans.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "quorum/scan/format.h"
#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

constexpr Ino kTable{7};

// Block N is on page N + 1, unless N ends in 3: then it is not durable. A node's verdict is kScanComplete.
class TableScansTest : public testing::Test, public PageScans {
 protected:
  uint32_t pages_per_pg() const override { return 1000; }
  void Scan(PageScan scan, PageScans::Done done) override {
    runs_.emplace_back(std::move(scan), std::move(done));
  }

  static void LocateInOrder(BlockRange range,
                            const std::function<void(Answer<LocatedBlocks>)>& done) {
    LocatedBlocks located;
    for (uint32_t block = range.first; block < range.first + range.count; ++block) {
      located.pages.emplace_back(block % 10 == 3 ? 0 : block + 1);
    }
    done({0, located});
  }
  // The newest first.
  void EndRuns(bool succeed) {
    for (auto runs = std::exchange(runs_, {}); !runs.empty(); runs.pop_back()) {
      const auto& [scan, done] = runs.back();
      EXPECT_EQ(scan.pages.front().value() / 1000, scan.pages.back().value() / 1000);
      const ScannedPages scanned{
          std::string(scan.pages.size(), kScanComplete) + std::string(20'000, 'r'), 1};
      done(succeed ? absl::StatusOr<ScannedPages>(scanned) : absl::UnavailableError("down"));
    }
  }
  Answer<std::string> ReadOnce(int32_t id, bool succeed = true) {
    std::optional<Answer<std::string>> answer;
    scans_.Read(kTable, id, [&answer](const Answer<std::string>& bytes) { answer = bytes; });
    if (!answer.has_value()) EndRuns(succeed);
    return answer.value();
  }
  std::string VerdictsOf(BlockRange range, bool succeed) {
    const int32_t id = scans_.Start(range, "").value;
    std::string bytes;
    for (std::string part; !(part = ReadOnce(id, succeed).value).empty();) bytes += part;
    std::string verdicts;
    for (ScanFrame frame{}; !bytes.empty(); bytes.erase(0, sizeof frame + frame.result_bytes)) {
      std::memcpy(&frame, bytes.data(), sizeof frame);
      verdicts += bytes.substr(sizeof frame, frame.blocks);
    }
    return verdicts;
  }

  Instant now_;
  std::vector<std::pair<PageScan, PageScans::Done>> runs_;
  TableScans scans_{LocateInOrder, *this, [this] { return now_; }};
};

TEST_F(TableScansTest, EachBlockGetsOneVerdictInOrder) {
  std::string expected;
  for (int block = 5; block < 5005; ++block)
    expected += static_cast<char>(block % 10 == 3 ? kScanReadHere : kScanComplete);
  EXPECT_EQ(VerdictsOf({kTable, 5, 5000}, true), expected);
}

TEST_F(TableScansTest, TheServerReadsWhatNoNodeHasScanned) {
  EXPECT_EQ(VerdictsOf({kTable, 0, 2000}, false), std::string(2000, kScanReadHere));
}

TEST_F(TableScansTest, WorkAndScansAreBoundedAndIdleOnesAreForgotten) {
  int32_t id = 0;
  for (size_t i = 0; i < TableScans::kMaxScans; ++i) {
    id = scans_.Start({kTable, 0, 100'000}, "").value;
    scans_.Read(kTable, id, [](const Answer<std::string>&) {});
  }
  EXPECT_LE(runs_.size(), TableScans::kMaxFrames + TableScans::kMaxScans);
  EndRuns(true);
  EXPECT_THAT(runs_, testing::IsEmpty());
  EXPECT_EQ(scans_.Start({kTable, 0, 1}, "").error, EBUSY);
  now_ = now_ + TableScans::kForgetAfter;
  EXPECT_EQ(ReadOnce(id).error, ESTALE);
  EXPECT_EQ(scans_.Start({kTable, 0, 1}, "").error, 0);
}

TEST_F(TableScansTest, AScanIsReadOnlyThroughItsOwnFile) {
  EXPECT_EQ(ReadOnce(scans_.Start({Ino(8), 0, 1}, "").value).error, ESTALE);
}

using LocateDurableTest = MountedFilesTest;

TEST_F(LocateDurableTest, OmitsHolesAndPagesThatTheNodesDoNotHaveYet) {
  const std::string page(volume_->page_size(), 'x');
  Make("table");
  Write("table", page + page);
  Sync(1);
  Write("table", std::string(page.size(), 'y'), page.size());
  Write("table", page, page.size() * 3);
  std::vector<PageNo> pages;
  files_->Read(
      [](MountState& state) {
        return state.files.LocateDurable(state.files.Find(kRoot, "table").value.ino, 0, 4);
      },
      [&pages](const Answer<std::vector<PageNo>>& located) { pages = located.value; });
  EXPECT_THAT(pages, testing::ElementsAre(testing::Ne(PageNo(0)), PageNo(0), PageNo(0), PageNo(0)));
}

}  // namespace
}  // namespace hexad::compute::files
