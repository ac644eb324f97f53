#include "compute/io/timer_thread.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <memory>

#include "absl/synchronization/notification.h"
#include "compute/io/clocks.h"

namespace hexad::compute {
namespace {

TEST(TimerThreadTest, AnEarlierTaskRunsAtItsTimeThoughALaterOneIsAwaited) {
  const auto timer = TimerThread::Start().value();
  timer->At(MonotonicNow() + Duration::Seconds(3600), [] { ADD_FAILURE() << "an hour early"; });
  for (int task = 0; task < 200; ++task) {
    const Instant when = MonotonicNow() + Duration::Micros(task);
    absl::Notification ran;
    timer->At(when, [&] {
      EXPECT_GE(MonotonicNow(), when);
      ran.Notify();
    });
    ran.WaitForNotification();
  }
  EXPECT_EQ(timer->pending(), 1U);
}

TEST(TimerThreadTest, ItsLastTaskMayEndIt) {
  auto timer = TimerThread::Start().value();
  absl::Notification set;
  absl::Notification ended;
  timer->At(Instant(), [&] {
    set.WaitForNotification();
    timer.reset();
    ended.Notify();
  });
  set.Notify();
  ended.WaitForNotification();
  EXPECT_EQ(timer, nullptr);
}

TEST(TimerThreadTest, WithoutADescriptorItDoesNotStart) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  const auto timer = TimerThread::Start();
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_TRUE(absl::IsResourceExhausted(timer.status())) << timer.status();
}

}  // namespace
}  // namespace hexad::compute
