// A volume that goes back again and again: each time costs what the first ones did, and so does
// opening it. A young volume beside it is asked in turn, so that a slow machine slows both.
// HEXAD_LONG=1 for a thousand backtracks.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

using Clock = std::chrono::steady_clock;

constexpr double kAllowed = 1.5;
// Milliseconds. `hexad up` takes a second, and an opening may not make it noticeably longer. (Nodes
// coalesce a long path at once, so that the old volume's openings share the disk with that.)
constexpr double kOfUp = 100;

int Backtracks() { return std::getenv("HEXAD_LONG") == nullptr ? 200 : 1000; }

// Milliseconds. The nodes run in this process: their work is in `processor` as well.
struct Cost {
  double time = 0;
  double processor = 0;
};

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

  // Commits twice and undoes the second one. What the going back took.
  Cost UndoACommit(Volume& volume) {
    const auto kept = Put(volume, 1, "kept");
    const auto undone = Put(volume, 1, "undone");
    EXPECT_TRUE(kept.ok() && undone.ok()) << kept.status() << undone.status();
    if (!kept.ok() || !undone.ok()) return {};
    const std::clock_t used = std::clock();
    const auto began = Clock::now();
    const auto back = volume.Backtrack(*kept);
    const std::chrono::duration<double, std::milli> took = Clock::now() - began;
    EXPECT_TRUE(back.ok()) << back.status();
    if (!back.ok()) return {};
    EXPECT_EQ(back->forked_at.lsn, *kept);
    EXPECT_EQ(back->newest_left, *undone);
    return {took.count(), 1000.0 * static_cast<double>(std::clock() - used) / CLOCKS_PER_SEC};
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
  std::vector<double> processor_old, processor_young;
  const auto reopen = [&](std::shared_ptr<Volume>& volume, const std::string& name) {
    volume.reset();
    const auto began = Clock::now();
    volume = Open(name);
    return std::chrono::duration<double, std::milli>(Clock::now() - began).count();
  };
  for (int round = 0; round < kRounds && !HasFailure(); ++round) {
    const Cost cost_old = UndoACommit(*old);
    const Cost cost_young = UndoACommit(*young);
    of_old.push_back(cost_old.time);
    of_young.push_back(cost_young.time);
    processor_old.push_back(cost_old.processor);
    processor_young.push_back(cost_young.processor);
    opening_old.push_back(reopen(old, "old"));
    opening_young.push_back(reopen(young, "young"));
  }
  ASSERT_FALSE(HasFailure());
  std::printf(
      "after %d backtracks: another one takes %.1f ms (%.1f of processor), an opening %.1f ms; "
      "after ten %.1f (%.1f) and %.1f ms (medians)\n",
      backtracks, Median(of_old), Median(processor_old), Median(opening_old), Median(of_young),
      Median(processor_young), Median(opening_young));
  EXPECT_LE(Median(of_old), kAllowed * Median(of_young));
  EXPECT_LE(Median(opening_old), Median(opening_young) + kOfUp);
  const auto page = old->ReadNewest(PageNo(1));
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(Text(*page, 4), "kept");
}

}  // namespace
}  // namespace hexad::compute
