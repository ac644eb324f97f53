// Months of a simulated cluster under a SnapshotPlanner. Each turn is checked against what the manual promises.
#include "compute/repair/core/snapshot_planner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Names = std::vector<std::string>;

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kHourMs = 60 * kMinuteMs;
constexpr int64_t kDayMs = 24 * kHourMs;
constexpr uint64_t kLogLimit = uint64_t{1} << 30;

// A volume's LSN is also the amount of log that it has written.
class SnapshotPlannerTest : public testing::Test {
 protected:
  SnapshotPlannerTest() {
    facts_.wall_ms = 20'000 * kDayMs + 5 * kHourMs;
    AddVolume("shop");
  }

  void AddVolume(const std::string& name, uint64_t group = 0) {
    const uint64_t id = ++last_id_;
    facts_.volumes.push_back({name, VolumeId(id), TimelineId(id), Lsn(), 7 * kDayMs, false, group});
  }
  void Write(uint64_t bytes, size_t volume = 0) {
    Lsn& committed = facts_.volumes[volume].committed;
    committed = Lsn(committed.value() + bytes);
  }
  void Keep(SnapshotKind kind, const std::string& name, uint64_t owner, int64_t lifetime_ms = 0) {
    facts_.snapshots.push_back({kind, name, VolumeId(owner), name, facts_.wall_ms,
                                lifetime_ms == 0 ? 0 : facts_.wall_ms + lifetime_ms});
  }

  // As SnapshotKeeper does, a minute after the last.
  void Turn() {
    facts_.wall_ms += kMinuteMs;
    now_ = now_ + Duration::Millis(kMinuteMs);
    const SnapshotPlan plan = planner_.Plan(facts_, now_);
    for (const SnapshotInfo& snapshot : plan.drop) {
      CheckMayGo(snapshot);
      EXPECT_EQ(std::erase(facts_.snapshots, snapshot), 1U);
    }
    for (SnapshotPlan::Take take : plan.take) {
      take.snapshot.timeline = take.volume.timeline;
      take.snapshot.lsn = take.volume.committed;
      take.snapshot.log_bytes = take.volume.committed.value();
      if (take.previous) {
        std::ranges::find(facts_.snapshots, *take.previous)->burst =
            MeasureBurst(*take.previous, kLogLimit, kSnapshotPeriod, take.snapshot);
      }
      facts_.snapshots.push_back(take.snapshot);
      ++taken_;
    }
    for (const SnapshotSource& volume : facts_.volumes) {
      const auto is_own = [&](const SnapshotInfo& one) {
        return one.kind == SnapshotKind::kAutomatic && one.volume_id == volume.id;
      };
      ASSERT_LE(std::ranges::count_if(facts_.snapshots, is_own), 16);
    }
  }
  void Pass(int64_t ms, uint64_t bytes_per_minute = 0) {
    for (int64_t i = 0; i < ms / kMinuteMs && !HasFailure(); ++i) {
      Write(bytes_per_minute);
      Turn();
    }
  }

  // The checker of deletions.
  void CheckMayGo(const SnapshotInfo& snapshot) const {
    const bool has_owner =
        std::ranges::count(facts_.volumes, snapshot.volume_id, &SnapshotSource::id) > 0 ||
        std::ranges::any_of(facts_.snapshots, [&](const SnapshotInfo& one) {
          return one.kind == SnapshotKind::kDropped && one.volume_id == snapshot.volume_id;
        });
    const bool is_expired = snapshot.expires_ms != 0 && facts_.wall_ms >= snapshot.expires_ms;
    EXPECT_TRUE(is_expired || snapshot.kind != SnapshotKind::kNamed) << snapshot.name;
    if (!has_owner || is_expired || snapshot.kind == SnapshotKind::kAutomatic) return;
    const auto newer = std::ranges::count_if(facts_.snapshots, [&](const SnapshotInfo& one) {
      return one.kind == snapshot.kind && one != snapshot && one.time_ms >= snapshot.time_ms;
    });
    const bool is_last_resort = facts_.is_disk_scarce && NamesOf(SnapshotKind::kAutomatic).empty();
    EXPECT_TRUE(newer >= 8 || is_last_resort) << snapshot.name;
  }

  Names NamesOf(SnapshotKind kind, uint64_t owner = 0) const {
    Names names;
    for (const SnapshotInfo& one : facts_.snapshots) {
      if (one.kind == kind && (owner == 0 || one.volume_id == VolumeId(owner)))
        names.push_back(one.name);
    }
    return names;
  }
  // Of the newest snapshot that is at least so old; 0 if there is none.
  int64_t AgeBefore(int64_t age_ms) const {
    int64_t found = 0;
    for (const SnapshotInfo& one : facts_.snapshots) {
      if (facts_.wall_ms - one.time_ms >= age_ms) found = facts_.wall_ms - one.time_ms;
    }
    return found;
  }
  bool HasState(Lsn lsn) const {
    return std::ranges::count(facts_.snapshots, lsn, &SnapshotInfo::lsn) > 0;
  }

  SnapshotPlanner planner_;
  SnapshotFacts facts_;
  Instant now_;
  uint64_t last_id_ = 0;
  size_t taken_ = 0;
};

TEST_F(SnapshotPlannerTest, ABusyMonthAlwaysHasAStateNearEveryAgeOfAWeek) {
  Pass(8 * kDayMs, 1'000);
  for (int turn = 0; turn < 22 * 24 * 60 / 7 && !HasFailure(); ++turn) {
    Pass(7 * kMinuteMs, 1'000);
    for (const int64_t age_ms : {kHourMs, 3 * kHourMs, 9 * kHourMs, kDayMs, 7 * kDayMs}) {
      ASSERT_GE(AgeBefore(age_ms), age_ms);
      ASSERT_LE(AgeBefore(age_ms), std::min(4 * age_ms + kHourMs, age_ms + kDayMs + kHourMs));
    }
    ASSERT_EQ(AgeBefore(8 * kDayMs + kHourMs), 0);
  }
}

TEST_F(SnapshotPlannerTest, AnErraticMonthStaysBoundedAndEndsWithOneSnapshot) {
  Prng prng(95);
  for (int64_t hour = 0; hour < int64_t{30} * 24 && !HasFailure(); ++hour) {
    if (prng.OneIn(30)) facts_.wall_ms += (static_cast<int64_t>(prng.Below(100)) - 50) * kHourMs;
    if (prng.OneIn(50)) planner_ = SnapshotPlanner();
    if (prng.OneIn(20)) Keep(SnapshotKind::kUndo, absl::StrCat("undo-", hour), 1, 7 * kDayMs);
    if (prng.OneIn(4)) Keep(SnapshotKind::kDropped, absl::StrCat("v", hour), 100 + hour, kDayMs);
    if (hour == 3) Keep(SnapshotKind::kNamed, "mine", 1);
    facts_.is_disk_scarce = prng.OneIn(100);
    Pass(kHourMs, prng.OneIn(3) ? 0 : uint64_t{1} << prng.Below(32));
    ASSERT_LE(NamesOf(SnapshotKind::kDropped).size(), 8U);
  }
  facts_.is_disk_scarce = false;
  Pass(30 * kDayMs);
  EXPECT_THAT(NamesOf(SnapshotKind::kNamed), ElementsAre("mine"));
  EXPECT_EQ(facts_.snapshots.size(), 2U);
  EXPECT_TRUE(HasState(facts_.volumes[0].committed));
}

TEST_F(SnapshotPlannerTest, AnIdleVolumeTakesNoneAndKeepsItsStateAfterAnAccident) {
  AddVolume("unused-branch");
  facts_.volumes[1].is_branch = true;
  Write(500, 1);
  Pass(kHourMs);
  EXPECT_EQ(taken_, 0U);
  Write(500);
  Pass(30 * kDayMs);
  EXPECT_EQ(taken_, 1U);
  Pass(6 * kDayMs, 1);
  EXPECT_TRUE(HasState(Lsn(500)));
}

TEST_F(SnapshotPlannerTest, TheStateBeforeALongBurstOutlastsIt) {
  Pass(kDayMs + 20 * kMinuteMs, 1'000);
  const Lsn before = facts_.volumes[0].committed;
  Pass(3 * kHourMs, kLogLimit);
  Pass(6 * kDayMs, 1'000);
  EXPECT_TRUE(HasState(before));
}

TEST_F(SnapshotPlannerTest, TheStateBeforeAnAccidentOutlastsTheBurstsThatFollowIt) {
  Pass(9 * kDayMs + 20 * kMinuteMs, 1'000);
  const Lsn before = facts_.volumes[0].committed;
  for (int burst = 0; burst < 5; ++burst) {
    Pass(10 * kMinuteMs, kLogLimit);
    Pass(3 * kHourMs, 1'000);
  }
  EXPECT_TRUE(HasState(before));
  EXPECT_GE(AgeBefore(7 * kDayMs), 7 * kDayMs);
}

TEST_F(SnapshotPlannerTest, SnapshotsThatAreTurnedOffGo) {
  Pass(kDayMs, 1);
  facts_.volumes[0].keep_ms = 0;
  Pass(kHourMs, 1);
  EXPECT_THAT(facts_.snapshots, IsEmpty());
}

TEST_F(SnapshotPlannerTest, ShardsHaveTheSameSnapshotsAlsoIfOneIsIdle) {
  facts_.volumes[0].group = 7;
  AddVolume("shop-2", 7);
  Write(1);
  for (int64_t minute = 0; minute < int64_t{2} * 24 * 60; ++minute) {
    Write(1, 1);
    Turn();
  }
  Pass(kHourMs);
  EXPECT_GE(NamesOf(SnapshotKind::kAutomatic, 1).size(), 5U);
  EXPECT_EQ(NamesOf(SnapshotKind::kAutomatic, 1), NamesOf(SnapshotKind::kAutomatic, 2));
}

TEST_F(SnapshotPlannerTest, ADroppedVolumeKeepsItsSnapshotsForADay) {
  Pass(kHourMs, 1);
  Keep(SnapshotKind::kUndo, "undo", 1);
  Keep(SnapshotKind::kDropped, "shop", 1, kDayMs);
  facts_.volumes.clear();
  const size_t all = facts_.snapshots.size();
  for (int64_t minute = 1; minute < int64_t{24} * 60; ++minute) Turn();
  EXPECT_EQ(facts_.snapshots.size(), all);
  for (int minute = 0; minute < 15; ++minute) Turn();
  EXPECT_THAT(facts_.snapshots, IsEmpty());
}

TEST_F(SnapshotPlannerTest, ANamedSnapshotOutlastsAVolumeThatIsLost) {
  Pass(kHourMs, 1);
  Keep(SnapshotKind::kNamed, "mine", 1);
  Keep(SnapshotKind::kNamed, "expiring", 1, 2 * kDayMs);
  facts_.volumes.clear();
  for (int64_t minute = 0; minute < int64_t{3} * 24 * 60; ++minute) Turn();
  EXPECT_THAT(NamesOf(SnapshotKind::kNamed), ElementsAre("mine"));
  EXPECT_EQ(facts_.snapshots.size(), 1U);
}

TEST_F(SnapshotPlannerTest, TheLastStateOfAKilledDropExpiresBesideANamedSnapshot) {
  Keep(SnapshotKind::kNamed, "mine", 1);
  Keep(SnapshotKind::kDropped, "killed", 1, kDayMs);
  Pass(2 * kDayMs);
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), IsEmpty());
  EXPECT_THAT(NamesOf(SnapshotKind::kNamed), ElementsAre("mine"));
}

TEST_F(SnapshotPlannerTest, ANamedSnapshotKeepsItsDroppedVolumeUntilTheDisksAreScarce) {
  Keep(SnapshotKind::kNamed, "mine", 9);
  Keep(SnapshotKind::kAutomatic, "auto", 9);
  Keep(SnapshotKind::kDropped, "gone", 9, kDayMs);
  for (uint64_t other = 10; other < 20; ++other) {
    Turn();
    Keep(SnapshotKind::kDropped, absl::StrCat("v", other), other, kDayMs);
  }
  Pass(3 * kDayMs);
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), ElementsAre("gone"));
  EXPECT_THAT(NamesOf(SnapshotKind::kAutomatic), IsEmpty());
  facts_.is_disk_scarce = true;
  Pass(2 * kDayMs);
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), IsEmpty());
  EXPECT_THAT(NamesOf(SnapshotKind::kNamed), ElementsAre("mine"));
}

TEST_F(SnapshotPlannerTest, ANameThatIsFreeForHoursKeepsItsSnapshots) {
  Keep(SnapshotKind::kNamed, "mine", 1);
  Keep(SnapshotKind::kUndo, "undo", 1);
  for (int reset = 0; reset < 5; ++reset) {
    const auto volumes = std::exchange(facts_.volumes, {});
    for (int minute = 0; minute < 20 * 60; ++minute) Turn();
    facts_.volumes = volumes;
    Turn();
  }
  EXPECT_THAT(NamesOf(SnapshotKind::kNamed), ElementsAre("mine"));
  EXPECT_THAT(NamesOf(SnapshotKind::kUndo), ElementsAre("undo"));
}

TEST_F(SnapshotPlannerTest, AClockThatIsAYearAheadForAWhileDeletesNothing) {
  Pass(3 * kDayMs, 1);
  Pass(kHourMs);
  Keep(SnapshotKind::kDropped, "gone", 9, kDayMs);
  Keep(SnapshotKind::kNamed, "expiring", 1, 30 * kDayMs);
  const auto before = facts_.snapshots;
  facts_.wall_ms += 365 * kDayMs;
  Pass(20 * kHourMs);
  facts_.wall_ms -= 365 * kDayMs;
  Pass(kHourMs);
  EXPECT_EQ(facts_.snapshots, before);
}

TEST_F(SnapshotPlannerTest, AStartAfterALongStopLeavesAnHourForAnUndrop) {
  Keep(SnapshotKind::kDropped, "gone", 9, kDayMs);
  facts_.wall_ms += 3 * kDayMs;
  Pass(kHourMs);
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), ElementsAre("gone"));
  Turn();
  EXPECT_THAT(facts_.snapshots, IsEmpty());
}

TEST_F(SnapshotPlannerTest, AScarceDiskTakesAutomaticSnapshotsFirstAndNamedOnesNever) {
  Keep(SnapshotKind::kNamed, "mine", 1);
  Pass(3 * kDayMs, 1);
  Keep(SnapshotKind::kDropped, "older", 8, kDayMs);
  Turn();
  Keep(SnapshotKind::kDropped, "newer", 9, kDayMs);
  facts_.is_disk_scarce = true;
  for (int turn = 0; turn < 5 && !NamesOf(SnapshotKind::kAutomatic).empty(); ++turn) Turn();
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), ElementsAre("older", "newer"));
  Turn();
  EXPECT_THAT(NamesOf(SnapshotKind::kDropped), ElementsAre("newer"));
  Pass(kHourMs, 1);
  EXPECT_EQ(facts_.snapshots.size(), 1U);
}

TEST(SnapshotNames, AreStored) {
  EXPECT_EQ(GeneratedSnapshotName(SnapshotKind::kAutomatic, 1'799'377'800'000),
            "auto-20270108-031000");
  EXPECT_EQ(GeneratedSnapshotName(SnapshotKind::kUndo, 1'799'377'807'025),
            "undo-20270108-031007-025");
  // XXH3's published value for no input.
  EXPECT_EQ(SnapshotVolumeName(VolumeId(0xAB), ""), "snapshot-00000000000000ab2d06800538d394c2");
  EXPECT_TRUE(IsSnapshotVolumeName(SnapshotVolumeName(VolumeId(1), "a")));
  EXPECT_FALSE(IsSnapshotVolumeName("snapshot-1"));
}

}  // namespace
}  // namespace hexad::compute
