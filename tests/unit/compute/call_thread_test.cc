#include "compute/io/call_thread.h"

#include <grpcpp/alarm.h>
#include <gtest/gtest.h>

#include <optional>
#include <thread>

#include "absl/synchronization/notification.h"

namespace hexad::compute {
namespace {

// An alarm whose time has passed ends within the call that sets it.
class Operation final : public process::Completion {
 public:
  void Begin(gpr_timespec until) {
    alarm_.Set(&CallQueue(), until, static_cast<process::Completion*>(this));
  }
  void BeginAndEnd() { Begin(gpr_inf_past(GPR_CLOCK_MONOTONIC)); }
  void Cancel() { alarm_.Cancel(); }

  bool completed() const { return completed_.HasBeenNotified(); }
  bool AwaitVerdictOfAnotherThread() const {
    completed_.WaitForNotification();
    EXPECT_NE(thread_, std::this_thread::get_id());
    return ok_;
  }

 private:
  void Complete(bool ok) override {
    ok_ = ok;
    thread_ = std::this_thread::get_id();
    completed_.Notify();
  }

  grpc::Alarm alarm_;
  bool ok_ = false;
  std::thread::id thread_;
  absl::Notification completed_;
};

TEST(CallThreadTest, WhatEndsAtOnceIsToldToTheCallerAlone) {
  Operation own;
  EXPECT_EQ(EndsAtOnce(own, [&] { own.BeginAndEnd(); }), true);
  Operation next;
  next.BeginAndEnd();
  EXPECT_TRUE(next.AwaitVerdictOfAnotherThread());
  EXPECT_FALSE(own.completed());
}

TEST(CallThreadTest, WhatEndsLaterIsCompletedByTheThread) {
  Operation own;
  EXPECT_EQ(EndsAtOnce(own, [&] { own.Begin(gpr_inf_future(GPR_CLOCK_MONOTONIC)); }), std::nullopt);
  own.Cancel();
  EXPECT_FALSE(own.AwaitVerdictOfAnotherThread());
}

TEST(CallThreadTest, WhatEndsOfOthersMeanwhileGoesToTheThreadWithItsVerdict) {
  Operation own;
  Operation other;
  other.Begin(gpr_inf_future(GPR_CLOCK_MONOTONIC));
  const std::optional<bool> ended = EndsAtOnce(own, [&] {
    other.Cancel();
    own.BeginAndEnd();
  });
  EXPECT_EQ(ended, std::nullopt);
  EXPECT_FALSE(other.AwaitVerdictOfAnotherThread());
  EXPECT_TRUE(own.AwaitVerdictOfAnotherThread());
}

}  // namespace
}  // namespace hexad::compute
