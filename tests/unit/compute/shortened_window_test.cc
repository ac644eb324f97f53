// When status and the metrics say that the log limit has shortened a volume's history.
#include <gtest/gtest.h>

#include "compute/core/retention_marks.h"
#include "compute/engine.h"

namespace hexad::compute {
namespace {

constexpr uint64_t kLimitOfWindowTest = uint64_t{8} << 20;

// The window is a minute.
VolumeStatus StatusThatRetains(Duration age, uint64_t log_bytes) {
  VolumeStatus status;
  status.log_limit_bytes = kLimitOfWindowTest;
  status.manifest.retention.window_ms = 60'000;
  status.manifest.retained_from = Lsn(10);
  status.manifest.marks = {{Lsn(10), CommitTime(1), 100},
                           {Lsn(20), CommitTime(1 + age.micros()), 100 + log_bytes}};
  return status;
}

TEST(ShortenedWindow, IsReportedAlthoughTheNewestMarkTrailsByAStep) {
  constexpr uint64_t kStep = kLimitOfWindowTest / RetentionMarks::kSteps;
  EXPECT_EQ(StatusThatRetains(Duration::Seconds(2), kLimitOfWindowTest - kStep).ShortenedWindow(),
            Duration::Seconds(2));
}

TEST(ShortenedWindow, IsNotReportedWithLittleLogOrAWholeWindow) {
  EXPECT_FALSE(StatusThatRetains(Duration::Seconds(2), kLimitOfWindowTest / 2).ShortenedWindow());
  EXPECT_FALSE(StatusThatRetains(Duration::Seconds(60), kLimitOfWindowTest).ShortenedWindow());
}

}  // namespace
}  // namespace hexad::compute
