// When a sync waits for busy processors, and for how long.
#include "compute/files/mount/sync_pause.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <chrono>
#include <functional>
#include <future>
#include <utility>

namespace hexad::compute::files {
namespace {

// Two processors, with 20 threads for them until `busy_until_`.
class SyncPauseTest : public testing::Test {
 protected:
  // From the end of a sync to its answer.
  Duration PauseOf(pid_t thread, int error = 0) {
    const Instant before = now_;
    Instant answered = Instant::Never();
    const auto sync = [&](const SyncPause::Synced& synced) {
      EXPECT_EQ(now_, before) << "the sync itself does not wait";
      synced(error);
    };
    pause_.Run(thread, sync, [&](int told) {
      EXPECT_EQ(told, error);
      answered = now_;
    });
    return answered - before;
  }

  Instant now_;
  Instant busy_until_ = Instant::Never();
  std::function<void()> while_asleep_;
  SyncPause pause_{{.processors = 2,
                    .runnable = [this] { return now_ < busy_until_ ? 20 : 6; },
                    .now = [this] { return now_; },
                    .sleep =
                        [this](Duration pause) {
                          now_ = now_ + pause;
                          if (while_asleep_) std::exchange(while_asleep_, nullptr)();
                        }}};
};

TEST_F(SyncPauseTest, LastsWhileTheProcessorsAreBusy) {
  busy_until_ = now_ + Duration::Millis(2);
  EXPECT_EQ(PauseOf(1), Duration::Millis(2));
  EXPECT_EQ(PauseOf(2), Duration());
}

TEST_F(SyncPauseTest, EndsOnAMachineThatStaysBusy) { EXPECT_EQ(PauseOf(1), SyncPause::kLongest); }

TEST_F(SyncPauseTest, SparesAThreadThatSyncsAlone) {
  PauseOf(1);
  EXPECT_EQ(PauseOf(1), Duration());
}

TEST_F(SyncPauseTest, HoldsOneThreadAtATime) {
  Duration second = SyncPause::kLongest;
  while_asleep_ = [&] { second = PauseOf(2); };
  PauseOf(1);
  EXPECT_EQ(second, Duration());
}

TEST_F(SyncPauseTest, PassesAnErrorOn) { EXPECT_EQ(PauseOf(1, EIO), SyncPause::kLongest); }

TEST_F(SyncPauseTest, AnswersOnlyOnceTheSyncHasEnded) {
  busy_until_ = now_;
  std::promise<SyncPause::Synced> started;
  auto answered = std::async(std::launch::async, [&] {
    int told = -1;
    pause_.Run(
        1, [&](SyncPause::Synced synced) { started.set_value(std::move(synced)); },
        [&](int error) { told = error; });
    return told;
  });
  const SyncPause::Synced synced = started.get_future().get();
  EXPECT_EQ(answered.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
  synced(0);
  EXPECT_EQ(answered.get(), 0);
}

TEST_F(SyncPauseTest, NeverBlocksTheMountItself) {
  PauseOf(1);
  EXPECT_EQ(PauseOf(0), Duration());
}

TEST(ThisMachine, CountsTheThreadThatAsks) { EXPECT_GE(SyncPause::ThisMachine().runnable(), 1); }

}  // namespace
}  // namespace hexad::compute::files
