// A volume that goes back again and again: each time costs what the first ones did, and so does
// opening it. A young volume beside it is asked in turn, so that a slow machine slows both.
// HEXAD_LONG=1 for a thousand backtracks.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

constexpr double kAllowed = 1.5;
// Milliseconds. `hexad up` takes a second, and an opening may not make it noticeably longer. (Nodes
// coalesce a long path at once, so that the old volume's openings are charged for that.)
constexpr double kOfUp = 100;

int Backtracks() { return std::getenv("HEXAD_LONG") == nullptr ? 200 : 1000; }

// Includes the nodes, which run in this process. Unlike elapsed time, it excludes other tests.
double CpuMillis() { return 1000.0 * static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

double Median(std::vector<double> numbers) {
  std::sort(numbers.begin(), numbers.end());
  return numbers[numbers.size() / 2];
}

class BacktracksTest : public EngineTest {
 protected:
  std::shared_ptr<Volume> Make(const std::string& name) {
    const absl::Status created = cluster_->Create(name, {});
    EXPECT_TRUE(created.ok()) << created;
    return Open(name);
  }
  std::shared_ptr<Volume> Open(const std::string& name) {
    const auto volume = cluster_->Open(name, {});
    EXPECT_TRUE(volume.ok()) << volume.status();
    return volume.ok() ? *volume : nullptr;
  }

  // Commits twice and undoes the second one. Returns the backtrack's CPU time.
  double UndoACommit(Volume& volume) {
    const auto kept = Put(volume, 1, "kept");
    const auto undone = Put(volume, 1, "undone");
    EXPECT_TRUE(kept.ok() && undone.ok()) << kept.status() << undone.status();
    if (!kept.ok() || !undone.ok()) return {};
    const double began = CpuMillis();
    const auto back = volume.Backtrack(*kept);
    const double took = CpuMillis() - began;
    EXPECT_TRUE(back.ok()) << back.status();
    if (!back.ok()) return {};
    EXPECT_EQ(back->forked_at.lsn, *kept);
    EXPECT_EQ(back->newest_left, *undone);
    return took;
  }
};

TEST_F(BacktracksTest, TheThousandthCostsWhatTheTenthDid) {
  constexpr int kRounds = 25;
  auto old = Make("old");
  auto young = Make("young");
  ASSERT_TRUE(old != nullptr && young != nullptr);
  const int backtracks = Backtracks();
  for (int i = 0; i < backtracks; ++i) {
    UndoACommit(*old);
    if (i < 10) UndoACommit(*young);
    ASSERT_FALSE(HasFailure()) << "backtrack " << i;
  }
  std::vector<double> of_old, of_young, opening_old, opening_young;
  const auto reopen = [&](std::shared_ptr<Volume>& volume, const std::string& name) {
    volume.reset();
    const double began = CpuMillis();
    volume = Open(name);
    return CpuMillis() - began;
  };
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    of_old.push_back(UndoACommit(*old));
    of_young.push_back(UndoACommit(*young));
    opening_old.push_back(reopen(old, "old"));
    opening_young.push_back(reopen(young, "young"));
  }
  ASSERT_FALSE(HasFailure());
  std::printf(
      "median CPU time after %d backtracks: backtrack %.1f ms, recovery %.1f ms; "
      "after ten: %.1f and %.1f ms\n",
      backtracks, Median(of_old), Median(opening_old), Median(of_young), Median(opening_young));
  EXPECT_LE(Median(of_old), kAllowed * Median(of_young));
  EXPECT_LE(Median(opening_old), Median(opening_young) + kOfUp);
  const auto page = old->ReadNewest(PageNo(1));
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(Text(*page, 4), "kept");
}

}  // namespace
}  // namespace hexad::compute
