// A silent stream is kept while its node responds to probes.
#include "compute/io/silence_watch.h"

#include <gtest/gtest.h>

namespace hexad::compute {
namespace {

// Sends every second, gets no response, and returns the second of the reconnect.
int SecondsUntilReconnect(int node_responds_until) {
  SilenceWatch watch;
  for (int second = 0; second < 100; ++second) {
    const Instant now = Instant() + Duration::Seconds(second);
    watch.OnSent(now);
    const SilenceWatch::Action action = watch.Check(now);
    if (action == SilenceWatch::Action::kReconnect) return second;
    if (action == SilenceWatch::Action::kProbe && second <= node_responds_until) {
      watch.OnProbeResponse(now);
    }
  }
  return -1;
}

TEST(SilenceWatch, ReconnectsFiveSecondsAfterTheNodeLastResponded) {
  EXPECT_EQ(SecondsUntilReconnect(0), 6);
  EXPECT_EQ(SecondsUntilReconnect(20), 26);
}

TEST(SilenceWatch, GivesUpAStuckStreamToALiveNode) { EXPECT_EQ(SecondsUntilReconnect(100), 61); }

TEST(SilenceWatch, DoesNotProbeAnIdleStream) {
  SilenceWatch watch;
  watch.OnSent(Instant());
  watch.OnReceived();
  EXPECT_EQ(watch.Check(Instant() + Duration::Seconds(100)), SilenceWatch::Action::kWait);
}

}  // namespace
}  // namespace hexad::compute
