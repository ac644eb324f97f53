// When a sync waits for busy processors, and for how long.
#include "files/mount/sync_pause.h"

#include <gtest/gtest.h>

#include <cerrno>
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
                    .at =
                        [this](Instant when, const std::function<void()>& task) {
                          now_ = when;
                          if (while_asleep_) std::exchange(while_asleep_, nullptr)();
                          task();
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
  SyncPause::Synced end_sync;
  int told = -1;
  pause_.Run(
      1, [&](SyncPause::Synced synced) { end_sync = std::move(synced); },
      [&](int error) { told = error; });
  EXPECT_EQ(told, -1);
  end_sync(0);
  EXPECT_EQ(told, 0);
}

TEST_F(SyncPauseTest, SparesTheMountItself) {
  PauseOf(1);
  EXPECT_EQ(PauseOf(0), Duration());
}

TEST(ThisMachine, CountsTheThreadThatAsks) { EXPECT_GE(SyncPause::ThisMachine()->runnable(), 1); }

TEST(ThisMachine, RunsATaskAtItsTime) {
  std::promise<Instant> ran;
  const auto machine = SyncPause::ThisMachine();
  ASSERT_TRUE(machine.ok());
  const Instant when = machine->now() + Duration::Millis(2);
  machine->at(when, [&] { ran.set_value(machine->now()); });
  EXPECT_GE(ran.get_future().get(), when);
}

}  // namespace
}  // namespace hexad::compute::files
