#include "cli/snapshots/bisection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <string>
#include <vector>

#include "quorum/base/prng.h"

namespace hexad::cli {
namespace {

using Kind = BisectionResult::Kind;

// States are numbered from 0, the oldest. The first few may be snapshots.
struct FakePast {
  std::vector<int64_t> times;
  size_t snapshots = 0;
  int checks = 0;

  Moment At(size_t state) const {
    return {times[state], state + 1 < times.size() ? times[state + 1] : 0, std::to_string(state),
            state < snapshots ? 0 : 10 * state + state * state % 7 + 1};
  }
  BisectionResult Search(const std::function<CheckVerdict(size_t)>& verdict,
                         std::optional<size_t> good = std::nullopt) {
    BisectionPast past{times[snapshots], {}, {}, {}};
    for (size_t state = 0; state < snapshots; ++state) past.snapshots.push_back(At(state));
    past.locate = [this](int64_t time_us) {
      EXPECT_GE(time_us, times[snapshots]);
      return At(std::ranges::upper_bound(times, time_us) - times.begin() - 1);
    };
    past.check = [&](const Moment& moment) {
      ++checks;
      return verdict(std::stoul(moment.when));
    };
    checks = 0;
    return Bisect(past, good ? std::optional(At(*good)) : std::nullopt, At(times.size() - 1))
        .value();
  }
};

// Bursts of commits, with pauses of up to a thousand times their distance.
FakePast RandomPast(size_t states, Prng& prng) {
  FakePast past{{1'000'000}};
  while (past.times.size() < states) {
    const uint64_t gap = 1 + prng.Below(prng.OneIn(100) ? 1'000'000 : 1'000);
    past.times.push_back(past.times.back() + static_cast<int64_t>(gap));
  }
  return past;
}

auto GoodBefore(size_t first_bad) {
  return [first_bad](size_t state) {
    return state < first_bad ? CheckVerdict::kGood : CheckVerdict::kBad;
  };
}

TEST(Bisection, FindsTheCommitWithLogarithmicallyManyClones) {
  Prng prng(95);
  for (int round = 0; round < 500; ++round) {
    const size_t states = 2 + prng.Below(uint64_t{1} << (1 + round % 15));
    FakePast past = RandomPast(states, prng);
    const size_t first_bad = 1 + prng.Below(states - 1);
    const BisectionResult result = past.Search(GoodBefore(first_bad));
    ASSERT_EQ(result.kind, Kind::kFound);
    ASSERT_EQ(result.good.when, std::to_string(first_bad - 1));
    ASSERT_EQ(result.bad.when, std::to_string(first_bad));
    ASSERT_LE(past.checks, std::log2(states) + 12) << states << " states";
  }
}

TEST(Bisection, ContinuesWithSnapshots) {
  FakePast past{{10, 5'000, 7'000, 8'000, 8'100, 8'101, 8'200}, 4};
  for (size_t first_bad = 1; first_bad < past.times.size(); ++first_bad) {
    EXPECT_EQ(past.Search(GoodBefore(first_bad)).good.when, std::to_string(first_bad - 1));
    EXPECT_EQ(past.Search(GoodBefore(first_bad), 0).bad.when, std::to_string(first_bad));
  }
}

TEST(Bisection, FindsAGoodPeriodThatFollowsABadOne) {
  Prng prng(1);
  FakePast past = RandomPast(10'000, prng);
  const auto verdict = [](size_t state) {
    return state > 5'000 && state < 9'000 ? CheckVerdict::kGood : CheckVerdict::kBad;
  };
  EXPECT_EQ(past.Search(verdict).bad.when, "9000");
}

TEST(Bisection, SearchesAroundSkippedStatesAndGivesUpOnMany) {
  Prng prng(2);
  FakePast past = RandomPast(1'000, prng);
  const auto skipping = [](size_t from) {
    return [from](size_t state) {
      return state >= from && state < 502 ? CheckVerdict::kSkipped : GoodBefore(500)(state);
    };
  };
  const BisectionResult few = past.Search(skipping(499));
  EXPECT_EQ(few.good.when + " " + few.bad.when, "498 502");
  EXPECT_EQ(few.skipped, 3U);
  EXPECT_EQ(past.Search(skipping(1)).skipped, 16U);
  EXPECT_LT(past.checks, 40);
}

TEST(Bisection, SaysWhyThereIsNoResult) {
  FakePast past{{1, 2, 3, 4}};
  EXPECT_EQ(past.Search(GoodBefore(4)).kind, Kind::kBadEndPasses);
  EXPECT_EQ(past.Search(GoodBefore(0)).kind, Kind::kPassesNowhere);
  EXPECT_EQ(past.Search(GoodBefore(1), 2).kind, Kind::kGoodEndFails);
  const auto passes_once = [&past](size_t /*state*/) {
    return past.checks == 2 ? CheckVerdict::kGood : CheckVerdict::kBad;
  };
  EXPECT_EQ(past.Search(passes_once).kind, Kind::kFlaky);
}

}  // namespace
}  // namespace hexad::cli
