// Hot keys and throttling.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "compute/dynamodb/traffic/hot_keys.h"
#include "compute/dynamodb/traffic/throttle.h"
#include "compute/dynamodb/values/error.h"
#include "quorum/base/prng.h"

namespace hexad::dynamodb {
namespace {

Consumption WriteOf(uint64_t key, uint64_t provisioned = 0) {
  return {"orders", "", true, 2, Concat(key), provisioned};
}

TEST(HotKeys, AreNotShownToTheNextVolumeOfTheName) {
  HotKeys hot;
  hot.NoteTimeline("shop", TimelineId(1));
  hot.Count("shop", WriteOf(7), Instant());
  hot.NoteTimeline("shop", TimelineId(1));
  EXPECT_EQ(hot.Top("shop", "", 10, Instant()).size(), 1U);
  hot.NoteTimeline("shop", TimelineId(2));
  EXPECT_TRUE(hot.Top("shop", "", 10, Instant()).empty());
}

TEST(HotKeys, NamesTheTenHottestWhenOnePercentOfTheKeysGetHalfOfTheRequests) {
  Prng prng(1);
  HotKeys hot;
  std::vector<int> requests(200'000);
  Instant now;
  for (int i = 0; i < 400'000; ++i, now = now + Duration::Micros(250)) {
    const uint64_t key = prng.Below(requests.size() / (i % 2 == 0 ? 100 : 1));
    ++requests[key];
    hot.Count("shop", WriteOf(key), now);
  }
  std::vector<int> found;
  for (const HotKeys::HotKey& one : hot.Top("shop", "orders", 10, now))
    found.push_back(requests[std::stoi(one.key)]);
  std::ranges::sort(requests, std::greater());
  requests.resize(10);
  EXPECT_EQ(found, requests);
  const HotKeys::HotKey hottest = hot.Top("shop", "", 1, now).at(0);
  EXPECT_EQ(static_cast<int>(hottest.requests), requests[0]);
  EXPECT_EQ(hottest.period.millis(), 100'000);
  EXPECT_TRUE(hot.Top("shop", "order", 10, now).empty());
  EXPECT_TRUE(hot.Top("other", "", 10, now).empty());
  EXPECT_TRUE(hot.Top("shop", "", 10, now + Duration::Seconds(120)).empty());
}

// Of 2,000 attempts a second, for five seconds.
int Admitted(uint64_t keys, uint64_t provisioned) {
  Throttle throttle;
  int admitted = 0;
  Instant now;
  for (uint64_t i = 0; i < 10'000; ++i, now = now + Duration::Micros(500)) {
    if (!throttle.Admit("shop", WriteOf(i % keys, provisioned), {}, now).ok()) continue;
    throttle.Charge("shop", WriteOf(i % keys, provisioned), now);
    ++admitted;
  }
  return admitted;
}

TEST(Throttle, AdmitsTheRateAndOneSecondMore) {
  EXPECT_EQ(Admitted(1, 0), 6'000);
  EXPECT_EQ(Admitted(4, 0), 10'000);
  EXPECT_EQ(Admitted(4, 50), 300);
}

TEST(Throttle, CountsTheEarlierItemsOfABatch) {
  EXPECT_TRUE(Throttle().Admit("shop", WriteOf(1, 5), std::vector(4, WriteOf(2, 5)), {}).ok());
  EXPECT_EQ(ErrorType(Throttle().Admit("shop", WriteOf(1, 5), std::vector(5, WriteOf(2, 5)), {})),
            kThrottledError);
}

}  // namespace
}  // namespace hexad::dynamodb
