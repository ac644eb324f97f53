#include "compute/pages/pending_pages.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <vector>

#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

constexpr uint32_t kPageSize = 512;
constexpr uint32_t kPages = 4;
using Pages = std::array<std::string, kPages>;

// Every state that the pages have had, by LSN.
class PendingPagesTest : public testing::Test {
 protected:
  PendingPagesTest() {
    Pages first;
    first.fill(std::string(kPageSize, 'a'));
    history_.assign(2, first);
    pending_.DurableUpTo(Lsn(1));
  }

  void Commit(uint32_t page, char byte, uint32_t cut_from = kPages) {
    Pages pages = history_.back();
    WriteWindow window(kPageSize);
    if (cut_from < kPages) window.Truncate(PageNo(cut_from));
    for (uint32_t cut = cut_from; cut < kPages; ++cut) pages.at(cut).assign(kPageSize, '\0');
    window.Add(PageNo(page), pages.at(page));
    window.Write(PageNo(page), 0, std::string(1, byte));
    pages.at(page).front() = byte;
    pending_.Add(Lsn(history_.size()), window);
    history_.push_back(pages);
  }

  // Where nothing is found, storage is asked: it knows nothing above the VDL.
  void CheckReadsFrom(uint64_t first, uint64_t vdl) {
    for (uint64_t at = first; at < history_.size(); ++at) {
      for (uint32_t page = 0; page < kPages; ++page) {
        const std::string* found = pending_.Find(PageNo(page), Lsn(at));
        const std::string& read = found != nullptr ? *found : history_[std::min(at, vdl)].at(page);
        ASSERT_EQ(read, history_[at].at(page)) << "page " << page << " at " << at;
      }
    }
  }

  PendingPages pending_{kPageSize};
  std::vector<Pages> history_;
};

TEST_F(PendingPagesTest, TheDurableVersionOfAChangedPageNeedsNoStorageNode) {
  Commit(0, 'b');
  Commit(0, 'c');
  for (const uint64_t vdl : {1, 2}) {
    pending_.DurableUpTo(Lsn(vdl));
    const std::string* found = pending_.Find(PageNo(0), Lsn(vdl));
    ASSERT_NE(found, nullptr);
    EXPECT_EQ(*found, history_[vdl][0]);
  }
  pending_.DurableUpTo(Lsn(3));
  EXPECT_EQ(pending_.Find(PageNo(0), Lsn(3)), nullptr);
}

TEST_F(PendingPagesTest, EveryReadPointSeesItsOwnPages) {
  Prng prng(1);
  uint64_t vdl = 1;
  for (int step = 0; step < 20'000 && !HasFatalFailure(); ++step) {
    if (prng.OneIn(3)) {
      vdl += prng.Below(history_.size() - vdl);
      pending_.DurableUpTo(Lsn(vdl));
    } else {
      const auto any_page = [&] { return static_cast<uint32_t>(prng.Below(kPages)); };
      const uint32_t page = any_page();
      Commit(page, static_cast<char>(step), prng.OneIn(8) ? any_page() : kPages);
    }
    CheckReadsFrom(vdl > 3 ? vdl - 3 : 1, vdl);
  }
}

}  // namespace
}  // namespace hexad::compute
