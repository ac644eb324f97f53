// When a sync waits for busy processors, and for how long.
#include "compute/files/mount/sync_pause.h"

#include <gtest/gtest.h>

#include <functional>
#include <utility>

namespace hexad::compute::files {
namespace {

// Two processors, with 20 threads for them until `busy_until_`.
class SyncPauseTest : public testing::Test {
 protected:
  Duration PauseOf(pid_t thread) {
    const Instant before = now_;
    pause_.Before(thread);
    return now_ - before;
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

TEST(ThisMachine, CountsTheThreadThatAsks) { EXPECT_GE(SyncPause::ThisMachine().runnable(), 1); }

}  // namespace
}  // namespace hexad::compute::files
