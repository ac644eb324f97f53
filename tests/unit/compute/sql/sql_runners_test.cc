// One thread runs everything that is short; who takes long holds nobody up.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <set>
#include <thread>

#include "compute/runners/runners.h"
#include "process/baton.h"

namespace hexad::compute::sql {
namespace {

constexpr std::chrono::seconds kSoon{10};

class RunnersTest : public testing::Test {
 protected:
  // The thread that runs a handler posted from here.
  static std::thread::id RunOne(Runners& runners) {
    std::promise<std::thread::id> ran;
    asio::post(runners.io(), [&] { ran.set_value(std::this_thread::get_id()); });
    auto id = ran.get_future();
    EXPECT_EQ(id.wait_for(kSoon), std::future_status::ready);
    return id.get();
  }
};

TEST_F(RunnersTest, OneThreadRunsWhatIsShort) {
  Runners runners(4);
  std::set<std::thread::id> ids;
  for (int i = 0; i < 200; ++i) ids.insert(RunOne(runners));
  EXPECT_THAT(ids, testing::SizeIs(1));
}

TEST_F(RunnersTest, WhoPassesTheBatonHoldsNobodyUp) {
  std::promise<void> passed, go_on, after;
  Runners runners(2);
  asio::post(runners.io(), [&] {
    process::PassBaton();
    process::PassBaton();  // it has none any more
    passed.set_value();
    go_on.get_future().wait();
    // Left to this thread, which will not run it: the other one must hear of it.
    asio::defer(runners.io(), [&] { after.set_value(); });
  });
  passed.get_future().wait();
  RunOne(runners);
  go_on.set_value();
  EXPECT_EQ(after.get_future().wait_for(kSoon), std::future_status::ready);
}

TEST_F(RunnersTest, WhenAllAreKeptTheFirstToReturnGoesOn) {
  std::promise<void> go_on, ran;
  const std::shared_future<void> told(go_on.get_future());
  std::promise<void> kept[2];
  Runners runners(2);  // its threads end before what they wait for
  for (auto& one : kept) {
    asio::post(runners.io(), [&] {
      process::PassBaton();
      one.set_value();
      told.wait();
    });
  }
  for (auto& one : kept) one.get_future().wait();
  asio::post(runners.io(), [&] { ran.set_value(); });
  go_on.set_value();
  EXPECT_EQ(ran.get_future().wait_for(kSoon), std::future_status::ready);
}

TEST(Baton, OfAThreadThatNobodyWaitsForIsNone) {
  EXPECT_EQ(process::held_baton, nullptr);
  process::PassBaton();
}

}  // namespace
}  // namespace hexad::compute::sql
