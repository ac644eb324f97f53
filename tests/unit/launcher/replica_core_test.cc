#include "servers/replicas/replica_core.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <utility>

namespace hexad::launcher {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(ReplicaLag, IsUnknownUntilASampleIsReplayed) {
  servers::LagMeter meter;
  meter.NoteReplayed({.offset = 100});
  meter.NotePrimary({.offset = 200}, seconds(1));
  meter.NoteReplayed({.offset = 199});
  EXPECT_EQ(meter.fresh_at(), std::nullopt);
  EXPECT_FALSE(meter.is_caught_up());
}

TEST(ReplicaLag, AnIdlePrimaryNeedsNoWrites) {
  servers::LagMeter meter;
  for (int second = 1; second < 5; ++second) {
    meter.NotePrimary({.offset = 100}, seconds(second));
    meter.NoteReplayed({.offset = 100});
    EXPECT_EQ(meter.fresh_at(), seconds(second));
  }
}

TEST(ReplicaLag, CountsFromTheNewestReplayedSample) {
  servers::LagMeter meter;
  for (uint64_t i = 1; i <= 5; ++i) meter.NotePrimary({.offset = 100 * i}, seconds(i));
  meter.NoteReplayed({.offset = 350});
  EXPECT_EQ(meter.fresh_at(), seconds(3));
  meter.NoteReplayed({.offset = 500});
  EXPECT_EQ(meter.fresh_at(), seconds(5));
  meter.NoteReplayed({.offset = 900});  // without a sample of the primary, this proves nothing
  EXPECT_EQ(meter.fresh_at(), seconds(5));
}

TEST(ReplicaLag, ComparesNoOffsetsOfDifferentHistories) {
  servers::LagMeter meter;
  meter.NotePrimary({"old", 500}, seconds(1));
  meter.NotePrimary({"new", 10}, seconds(2));
  meter.NoteReplayed({"old", 500});
  EXPECT_EQ(meter.fresh_at(), seconds(1));
  meter.NoteReplayed({"new", 10});
  EXPECT_EQ(meter.fresh_at(), seconds(2));
}

TEST(ReplicaLag, IsNeverUnderstatedAfterALongStall) {
  servers::LagMeter meter;
  constexpr uint64_t kLast = 2 * servers::LagMeter::kMaxSamples;
  for (uint64_t i = 1; i <= kLast; ++i) meter.NotePrimary({.offset = i}, seconds(i));
  meter.NoteReplayed({.offset = kLast - 1});
  EXPECT_LT(meter.fresh_at(), seconds(kLast - 1));
  meter.NoteReplayed({.offset = kLast});
  EXPECT_EQ(meter.fresh_at(), seconds(kLast));
}

class ReplicaDecisions : public testing::Test {
 protected:
  using Action = servers::ReplicaCore::Action;

  // Also executes the action.
  Action Step() {
    const Action action = core_.Step(seen_, now_);
    if (action == Action::kStart) {
      seen_.starting =
          servers::RunObservation{.generation = seen_.generation, .reaches_primary = true};
    }
    if (action == Action::kAdopt) seen_.current = std::exchange(seen_.starting, std::nullopt);
    if (action == Action::kDiscardCurrent) seen_.current.reset();
    if (action == Action::kDiscardStarting) seen_.starting.reset();
    return action;
  }
  void Respond(servers::RunObservation& run, servers::ReplicaTime lag = {}) const {
    run.ready_at = now_;
    run.fresh_at = now_ - lag;
  }
  void StartAndAdopt() {
    ASSERT_EQ(Step(), Action::kStart);
    Respond(*seen_.starting);
    ASSERT_EQ(Step(), Action::kAdopt);
    ASSERT_TRUE(core_.is_routed());
  }
  bool IsRoutedAt(servers::ReplicaTime lag) {
    Respond(*seen_.current, lag);
    EXPECT_EQ(Step(), Action::kNone);
    return core_.is_routed();
  }
  int64_t MillisUntilStart() {
    int64_t waited = 0;
    for (; Step() != Action::kStart && waited < 100'000; waited += 50) now_ += milliseconds(50);
    return waited;
  }

  servers::ReplicaCore core_;
  servers::ReplicaTime now_ = seconds(1'000);
  servers::ReplicaObservation seen_{
      .generation = 1, .primary_serves = true, .max_lag = seconds(30)};
};

TEST_F(ReplicaDecisions, StartsOnlyAfterItsPrimaryAndServesOnlyOnceCaughtUp) {
  seen_.primary_serves = false;
  EXPECT_EQ(Step(), Action::kNone);
  seen_.primary_serves = true;
  ASSERT_EQ(Step(), Action::kStart);
  seen_.starting->ready_at = now_;
  EXPECT_EQ(Step(), Action::kNone);
  Respond(*seen_.starting, seconds(31));
  EXPECT_EQ(Step(), Action::kNone);
  EXPECT_FALSE(core_.is_routed());
  Respond(*seen_.starting, seconds(1));
  EXPECT_EQ(Step(), Action::kAdopt);
}

TEST_F(ReplicaDecisions, LeavesAboveTheLimitAndReturnsAtHalfOfIt) {
  StartAndAdopt();
  EXPECT_TRUE(IsRoutedAt(seconds(30)));
  EXPECT_FALSE(IsRoutedAt(seconds(31)));
  EXPECT_FALSE(IsRoutedAt(seconds(16)));
  EXPECT_TRUE(IsRoutedAt(seconds(15)));
}

TEST_F(ReplicaDecisions, LeavesWhenItIsSilentOrNotReady) {
  StartAndAdopt();
  now_ += servers::ReplicaCore::kSilenceTimeout;
  EXPECT_EQ(Step(), Action::kNone);
  EXPECT_FALSE(core_.is_routed());
  EXPECT_TRUE(IsRoutedAt({}));
  seen_.current->ready_at.reset();
  EXPECT_EQ(Step(), Action::kNone);
  EXPECT_FALSE(core_.is_routed());
}

TEST_F(ReplicaDecisions, OutlivesItsPrimaryButNotAStallOfItsOwn) {
  StartAndAdopt();
  seen_.primary_serves = seen_.current->reaches_primary = false;
  EXPECT_TRUE(IsRoutedAt(seconds(20)));
  now_ += std::chrono::hours(1);
  EXPECT_FALSE(IsRoutedAt(std::chrono::hours(1)));
  seen_.primary_serves = seen_.current->reaches_primary = true;
  now_ += servers::ReplicaCore::kCatchUpTimeout - seconds(1);
  EXPECT_EQ(Step(), Action::kNone);
  now_ += seconds(1);
  EXPECT_EQ(Step(), Action::kDiscardCurrent);
  EXPECT_EQ(core_.last_defect(), servers::RunDefect::kStuck);
  EXPECT_EQ(Step(), Action::kStart);
}

TEST_F(ReplicaDecisions, ASevereDefectEndsItsReadsAtOnce) {
  for (const servers::RunDefect defect :
       {servers::RunDefect::kBacktracked, servers::RunDefect::kPromoted,
        servers::RunDefect::kExited, servers::RunDefect::kBaseLost,
        servers::RunDefect::kAccessChanged}) {
    StartAndAdopt();
    seen_.current->defect = defect;
    EXPECT_EQ(Step(), Action::kDiscardCurrent);
    EXPECT_FALSE(core_.is_routed());
    now_ += servers::ReplicaCore::kMaxBackoff;
  }
}

TEST_F(ReplicaDecisions, NoRunSurvivesItsGeneration) {
  StartAndAdopt();
  seen_.current->defect = servers::RunDefect::kSettingsChanged;
  ASSERT_EQ(Step(), Action::kStart);
  Respond(*seen_.starting);
  seen_.generation = 2;
  EXPECT_EQ(Step(), Action::kDiscardCurrent);
  EXPECT_EQ(Step(), Action::kDiscardStarting);
  EXPECT_FALSE(core_.is_routed());
  EXPECT_EQ(Step(), Action::kStart);
}

TEST_F(ReplicaDecisions, AnOutdatedRunServesUntilItsSuccessorOpensOrFails) {
  StartAndAdopt();
  seen_.current->defect = servers::RunDefect::kSettingsChanged;
  ASSERT_EQ(Step(), Action::kStart);
  now_ += std::chrono::minutes(5);
  EXPECT_TRUE(IsRoutedAt({}));
  Respond(*seen_.starting);
  EXPECT_EQ(Step(), Action::kAdopt);

  seen_.current->defect = servers::RunDefect::kSettingsChanged;
  ASSERT_EQ(Step(), Action::kStart);
  seen_.starting->defect = servers::RunDefect::kExited;
  EXPECT_EQ(Step(), Action::kDiscardStarting);
  EXPECT_EQ(Step(), Action::kDiscardCurrent) << "its access rules are no longer the primary's";
}

TEST_F(ReplicaDecisions, FailuresBackOffUntilARunIsStableOrACommandRestartsThePrimary) {
  for (const int64_t expected : {0, 250, 500, 1'000, 2'000, 4'000, 8'000, 10'000, 10'000}) {
    ASSERT_EQ(MillisUntilStart(), expected);
    seen_.starting->defect = servers::RunDefect::kExited;
    ASSERT_EQ(Step(), Action::kDiscardStarting);
  }
  ++seen_.generation;
  StartAndAdopt();
  seen_.current->defect = servers::RunDefect::kExited;
  ASSERT_EQ(Step(), Action::kDiscardCurrent);
  now_ += servers::ReplicaCore::kFirstBackoff;
  StartAndAdopt();
  EXPECT_EQ(core_.failures(), 1);
  now_ += servers::ReplicaCore::kStableAfter;
  EXPECT_TRUE(IsRoutedAt({}));
  EXPECT_EQ(core_.failures(), 0);
}

TEST_F(ReplicaDecisions, GivesUpARunThatNeverOpens) {
  ASSERT_EQ(Step(), Action::kStart);
  now_ += servers::ReplicaCore::kStartTimeout;
  EXPECT_EQ(Step(), Action::kDiscardStarting);
}

}  // namespace
}  // namespace hexad::launcher
