#include "servers/start_check.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

namespace hexad::servers {
namespace {

using Time = StartCheck::Time;

absl::Status HangUntilStopped(const std::stop_token& stop) {
  while (!stop.stop_requested()) std::this_thread::yield();
  return absl::FailedPreconditionError("too late");
}

// The check's clock stands still, so it cannot time out.
absl::Status AwaitVerdict(StartCheck& check, Time now) {
  for (;; std::this_thread::yield()) {
    if (auto verdict = check.Poll(now)) return *verdict;
  }
}

TEST(StartCheckTest, AnUnreachablePeerDelaysAStartOnlyUntilTheTimeout) {
  StartCheck check(HangUntilStopped);
  EXPECT_EQ(check.Poll(Time(0)), std::nullopt);
  EXPECT_EQ(check.Poll(StartCheck::kTimeout - Time(1)), std::nullopt);
  EXPECT_EQ(check.Poll(StartCheck::kTimeout), absl::OkStatus());

  const Time crash{60'000};
  check.NoteRunning(crash);
  EXPECT_EQ(check.Poll(crash), std::nullopt);
  EXPECT_EQ(check.Poll(crash + StartCheck::kFailoverTimeout), absl::OkStatus());
}

TEST(StartCheckTest, AsksOncePerStart) {
  std::atomic<int> calls = 0;
  StartCheck check([&calls](const std::stop_token&) {
    return ++calls == 2 ? absl::FailedPreconditionError("demoted") : absl::OkStatus();
  });
  EXPECT_TRUE(AwaitVerdict(check, Time(0)).ok());
  EXPECT_TRUE(AwaitVerdict(check, Time(10)).ok());  // the start had to wait for something else
  check.NoteRunning(Time(20));
  EXPECT_EQ(AwaitVerdict(check, Time(30)).message(), "demoted");
  EXPECT_TRUE(AwaitVerdict(check, Time(40)).ok());
  EXPECT_EQ(calls, 3);
}

}  // namespace
}  // namespace hexad::servers
