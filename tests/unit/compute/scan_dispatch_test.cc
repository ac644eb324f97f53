#include "compute/core/reads/scan_dispatch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

// Nodes that answer after their own delay.
struct ScanningNodes {
  struct Behaviour {
    Duration delay;
    bool fails = false;
  };
  using Behaviours = std::map<std::string, Behaviour>;

  // Returns when the last of them ended.
  Duration Scan(int runs) {
    std::vector<NodeId> members;
    for (const auto& [name, behaviour] : nodes) members.emplace_back(name);
    for (int run = 0; run < runs; ++run) dispatch.Add(run, members, now, effects);
    for (CarryOut(); !answers.empty(); CarryOut()) {
      now = std::min(answers.begin()->first, dispatch.NextDeadline());
      if (now < answers.begin()->first) {
        dispatch.Tick(now, effects);
        continue;
      }
      const ScanDispatch::Ask ask = answers.extract(answers.begin()).mapped();
      if (nodes.at(ask.node.value()).fails) {
        dispatch.Failed(ask, now, effects);
      } else if (dispatch.Succeeded(ask, now, effects)) {
        ++scanned_by[ask.node.value()];
        End(ask.run);
      }
    }
    return last_end - Instant();
  }
  void CarryOut() {
    const ScanDispatch::Effects taken = std::exchange(effects, {});
    for (const auto& ask : taken.asks) answers.emplace(now + nodes.at(ask.node.value()).delay, ask);
    for (const ScanDispatch::RunId run : taken.failed) End(run);
  }
  void End(ScanDispatch::RunId run) {
    ++ends[run];
    last_end = now;
  }

  Behaviours nodes;
  ScanDispatch dispatch = {};
  ScanDispatch::Effects effects = {};
  Instant now = Instant();
  Instant last_end = Instant();
  std::multimap<Instant, ScanDispatch::Ask> answers = {};
  std::map<ScanDispatch::RunId, int> ends = {};
  std::map<std::string, int> scanned_by = {};
};

constexpr Duration kRunTakes = Duration::Millis(5);
constexpr Duration kTimesOut = Duration::Seconds(2);

TEST(ScanDispatch, SpreadsRunsOverAllMembers) {
  ScanningNodes cluster{{{"n1", {kRunTakes}}, {"n2", {kRunTakes}}, {"n3", {kRunTakes}}}};
  EXPECT_EQ(cluster.Scan(90), kRunTakes * 10);
  EXPECT_THAT(cluster.scanned_by, testing::Each(testing::Pair(testing::_, 30)));
}

TEST(ScanDispatch, APausedNodeLosesItsRunsLongBeforeItsCallsTimeOut) {
  ScanningNodes cluster{{{"n1", {kTimesOut, true}}, {"n2", {kRunTakes}}}};
  EXPECT_LT(cluster.Scan(12), ScanDispatch::kLateAfterAtLeast * 2);
  EXPECT_EQ(cluster.scanned_by["n2"], 12);
}

TEST(ScanDispatch, AllRunsFailAfterOneTimeoutIfEveryNodeIsPaused) {
  ScanningNodes cluster{{{"n1", {kTimesOut, true}}, {"n2", {kTimesOut, true}}}};
  EXPECT_EQ(cluster.Scan(100), kTimesOut);
  EXPECT_EQ(cluster.ends.size(), 100);
}

TEST(ScanDispatch, EachRunEndsExactlyOnce) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    Prng random(seed);
    ScanningNodes cluster;
    for (uint64_t i = random.Next() % 7; i > 0; --i) {
      const Duration delay = Duration::Millis(int64_t{1} << random.Next() % 12);
      cluster.nodes["n" + std::to_string(i)] = {delay, random.Next() % 3 == 0};
    }
    cluster.Scan(40);
    ASSERT_EQ(cluster.ends.size(), 40) << "seed " << seed;
    ASSERT_THAT(cluster.ends, testing::Each(testing::Pair(testing::_, 1))) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hexad::compute
