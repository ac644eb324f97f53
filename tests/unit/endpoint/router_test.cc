// Cases of the endpoint's router that the simulator (--endpoint) does not draw.
#include "servers/core/router.h"

#include <gtest/gtest.h>

namespace hexad::endpoint {
namespace {

TEST(EndpointRouter, ReadersOfANewWriterWaitBrieflyForAReplica) {
  constexpr Duration kWait = Duration::Seconds(3);
  Router router({});
  router.SetReplicaWait(kWait);
  Instant now;
  ASSERT_TRUE(router.Arrive(1, Route::kReader, true, now));
  EXPECT_TRUE(router.Step(now).empty());
  now = now + Duration::Seconds(10);
  router.Offer(kWriterIndex, 1);
  EXPECT_TRUE(router.Step(now).empty());
  router.Offer(1, 1);
  EXPECT_EQ(router.Step(now).at(0).backend, 1);
  router.Leave(1);

  router.Offer(kWriterIndex, 2);  // its replica never comes
  ASSERT_TRUE(router.Arrive(2, Route::kReader, true, now));
  ASSERT_TRUE(router.Arrive(3, Route::kWriter, true, now));
  EXPECT_EQ(router.Step(now).at(0).client, 3U);
  router.Leave(3);
  ASSERT_EQ(router.NextDeadline(), now + kWait);
  EXPECT_EQ(router.Step(now + kWait).at(0).backend, kWriterIndex);
}

TEST(EndpointRouter, ReadersLeaveTheWriterOnceAReplicaIsBack) {
  Router router({});
  router.SetReplicaWait(Duration::Seconds(3));
  router.Offer(kWriterIndex, 1);
  router.Offer(1, 1);
  router.Step(Instant());
  Instant now = Instant() + Duration::Seconds(60);
  router.Withdraw(1);
  ASSERT_TRUE(router.Arrive(1, Route::kReader, true, now));
  EXPECT_TRUE(router.Step(now).empty());
  now = router.NextDeadline();
  ASSERT_TRUE(router.Arrive(2, Route::kWriter, true, now));
  ASSERT_EQ(router.Step(now).size(), 2U);
  router.Connected(1);
  router.Connected(2);
  router.Step(now);
  router.Offer(1, 1);
  EXPECT_TRUE(router.Step(now).empty());
  ASSERT_EQ(router.NextDeadline(), now + Router::kFallbackGrace);
  EXPECT_EQ(router.Step(router.NextDeadline()).at(0).client, 1U);
  EXPECT_EQ(router.state().writer_sessions, 1U);
  router.CheckInvariants();
}

TEST(EndpointRouter, ARetiredReplicaKeepsItsSessionAndGetsNoOther) {
  Router router({});
  const Instant now;
  router.Offer(2, 0);
  ASSERT_TRUE(router.Arrive(1, Route::kReader, true, now));
  EXPECT_EQ(router.Step(now).at(0).backend, 2);
  router.SetRetired(2, true);  // while that client connects
  router.Connected(1);
  EXPECT_EQ(router.Step(now).at(0).kind, Router::Effect::Kind::kForward);
  ASSERT_TRUE(router.Arrive(2, Route::kReader, true, now));
  EXPECT_TRUE(router.Step(now).empty());
  EXPECT_TRUE(router.state().drained.empty());
  router.Leave(1);
  EXPECT_EQ(router.state().drained, std::vector<int>{2});
  router.SetRetired(2, false);
  EXPECT_EQ(router.Step(now).at(0).backend, 2);
  router.CheckInvariants();
}

TEST(EndpointRouter, AtZeroAReaderWaitsForAReplicaAndThenStaysOnTheWriter) {
  constexpr Duration kWait = Duration::Seconds(3);
  Router router({});
  router.SetReplicaWait(kWait);
  router.SetScaledToZero(true);
  router.Offer(kWriterIndex, 1);
  router.Step(Instant());
  Instant now = Instant() + Duration::Seconds(600);
  ASSERT_TRUE(router.Arrive(1, Route::kReader, true, now));
  EXPECT_TRUE(router.Step(now).empty());
  EXPECT_EQ(router.state().readers, 1U);
  router.SetScaledToZero(false);
  now = now + kWait;
  EXPECT_EQ(router.Step(now).at(0).backend, kWriterIndex);
  router.Connected(1);
  router.Step(now);
  EXPECT_EQ(router.state().readers, 1U);
  router.Offer(1, 1);
  router.Step(now);
  EXPECT_TRUE(router.Step(now + Router::kFallbackGrace).empty());
  EXPECT_EQ(router.state().writer_sessions, 1U);
}

TEST(EndpointRouter, TheTimeWithoutAClientAddsUpAcrossObjections) {
  constexpr Duration kIdle = Duration::Seconds(5);
  Router router({});
  router.SetPauseAfter(kIdle);
  router.Offer(kWriterIndex, 1);
  Instant now;
  const auto unused_at_next_pause = [&] {
    router.Step(now);
    now = router.NextDeadline();
    router.Step(now);
    router.Step(now);
    EXPECT_EQ(router.activity(), Activity::kPausing);
    return router.state().unused_for;
  };
  EXPECT_EQ(unused_at_next_pause(), kIdle);
  router.NoteObjection();
  EXPECT_EQ(unused_at_next_pause(), kIdle + kIdle);

  ASSERT_TRUE(router.Arrive(1, Route::kWriter, true, now));  // during the check
  router.Leave(1);
  router.NoteObjection();
  EXPECT_EQ(unused_at_next_pause(), kIdle);

  router.NoteRunning();
  EXPECT_EQ(unused_at_next_pause(), kIdle);

  router.NoteObjection();
  router.SetPauseAfter(Duration());  // a replica on another host has a client
  router.Step(now);
  router.SetPauseAfter(kIdle);
  EXPECT_EQ(unused_at_next_pause(), kIdle);
}

TEST(EndpointRouter, AWithdrawnReplicaDrainsAndTheWriterKeepsItsSessions) {
  Router router({});
  router.SetDrainTimeout(Duration::Seconds(5));
  router.Offer(kWriterIndex, 1);
  router.Offer(1, 1);
  const Instant now;
  ASSERT_TRUE(router.Arrive(1, Route::kWriter, true, now));
  ASSERT_TRUE(router.Arrive(2, Route::kReader, true, now));
  ASSERT_EQ(router.Step(now).size(), 2U);
  router.Connected(1);
  router.Connected(2);
  ASSERT_EQ(router.Step(now).size(), 2U);
  router.Withdraw(kWriterIndex);
  router.RequireGeneration(2);
  EXPECT_TRUE(router.Step(now).empty());
  EXPECT_EQ(router.state().draining, 1U);
  ASSERT_EQ(router.NextDeadline(), now + Duration::Seconds(5));
  EXPECT_EQ(router.Step(router.NextDeadline()).at(0).client, 2U);
  EXPECT_EQ(router.state().writer_sessions, 1U);
  router.Remove(kWriterIndex);
  EXPECT_EQ(router.Step(now + Duration::Seconds(5)).at(0).client, 1U);
  EXPECT_EQ(router.state().clients, 0U);
}

}  // namespace
}  // namespace hexad::endpoint
