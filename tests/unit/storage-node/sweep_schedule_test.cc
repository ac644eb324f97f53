// How often a timeline is scanned.
#include "storage-node/core/sweep/sweep_schedule.h"

#include <gtest/gtest.h>

namespace hexad::storage_node {
namespace {

// Returns whether a sweep ran.
bool Check(SweepSchedule& schedule, const SweepSchedule::Inputs& inputs,
           const SweepResult& result) {
  if (schedule.Start(inputs, SweepTrigger::kTimer) == SweepMode::kNone) return false;
  schedule.Finish(result);
  return true;
}

void AddRecords(SweepSchedule& schedule, SweepSchedule::Inputs& inputs, uint32_t records) {
  CoalescePlan plan;
  plan.boxcars.emplace_back().header.record_count = records;
  schedule.CountCoalescing(plan);
  inputs.floor = inputs.coalesced = Lsn(inputs.coalesced.value() + records);
}

// Between two checks, the floor passes new records that are 1% of the versions.
int SweepsUnderLoad(uint64_t dropped) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  int sweeps = 0;
  for (int check = 1; check < 100; ++check) {
    AddRecords(schedule, inputs, 100);
    sweeps += Check(schedule, inputs,
                    {.usage = {}, .versions = 10'000, .dropped = dropped, .replaced = {}})
                  ? 1
                  : 0;
  }
  return sweeps;
}

TEST(SweepSchedule, ScansLessOftenWhileNothingIsDropped) {
  EXPECT_EQ(SweepsUnderLoad(600), 15);
  EXPECT_EQ(SweepsUnderLoad(0), 4);
}

TEST(SweepSchedule, ARisingFloorWaitsForTheForecast) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.coalesced = Lsn(10'000);
  const SweepResult result{.usage = {},
                           .versions = 10'000,
                           .above_floor = 10'000,
                           .floor_with_garbage = Lsn(9'000),
                           .replaced = {}};
  ASSERT_TRUE(Check(schedule, inputs, result));
  do {
    inputs.floor = inputs.floor.Plus(100);
  } while (inputs.floor < inputs.coalesced && !Check(schedule, inputs, result));
  EXPECT_EQ(inputs.floor, Lsn(9'000));
}

// 1 GiB of pages, all below the floor.
constexpr uint64_t kVersions = 128 << 10;
const SweepResult kLargeInVain{
    .usage = {.live_bytes = 1 << 30}, .versions = kVersions, .replaced = {}};

int ChecksUntilASweep(SweepSchedule& schedule, const SweepSchedule::Inputs& inputs,
                      const SweepResult& result) {
  int checks = 1;
  while (checks < 1000 && !Check(schedule, inputs, result)) ++checks;
  return checks;
}

TEST(SweepSchedule, ATrickleOfWritesRarelyScansALargeTimeline) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  ASSERT_TRUE(Check(schedule, inputs, kLargeInVain));
  for (const int checks : {17, 33, 65, 129, 257, 257}) {
    AddRecords(schedule, inputs, 10);
    EXPECT_EQ(ChecksUntilASweep(schedule, inputs, kLargeInVain), checks);
  }
  AddRecords(schedule, inputs, kVersions / 10);
  SweepResult freed = kLargeInVain;
  freed.dropped_bytes = 100 << 20;
  EXPECT_EQ(ChecksUntilASweep(schedule, inputs, freed), 2) << "a large change does not wait";
  AddRecords(schedule, inputs, 10);
  EXPECT_EQ(ChecksUntilASweep(schedule, inputs, kLargeInVain), 9);
}

TEST(SweepSchedule, OnlyManyLongChainsMakeALargeTimelineSweepAgainAtOnce) {
  for (const auto& [chain_bytes, checks] : {std::pair(0, 1000), {1 << 20, 17}, {64 << 20, 1}}) {
    SweepSchedule schedule;
    SweepResult result = kLargeInVain;
    result.long_chain_bytes = chain_bytes;
    ASSERT_TRUE(Check(schedule, {}, result));
    EXPECT_EQ(ChecksUntilASweep(schedule, {}, kLargeInVain), checks);
  }
}

TEST(SweepSchedule, ATruncateADroppedCloneOrALowDiskNeverWaits) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.forks = {Lsn(1)};
  ASSERT_TRUE(Check(schedule, inputs, kLargeInVain));
  inputs.forks.clear();
  EXPECT_TRUE(Check(schedule, inputs, kLargeInVain));
  AddRecords(schedule, inputs, 1);
  inputs.last_truncate = inputs.floor;
  EXPECT_TRUE(Check(schedule, inputs, kLargeInVain));
  inputs.disk_low = true;
  EXPECT_TRUE(Check(schedule, inputs, kLargeInVain));
}

TEST(SweepSchedule, LogThatAPeerNoLongerNeedsDoesNotWait) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.floor = inputs.coalesced = Lsn(100);
  SweepResult with_log = kLargeInVain;
  with_log.usage.log_bytes = 50 << 20;
  ASSERT_TRUE(Check(schedule, inputs, with_log));
  inputs.log_needed_above = inputs.coalesced;
  EXPECT_EQ(ChecksUntilASweep(schedule, inputs, kLargeInVain), 2);
}

// Between two checks the floor passes 1/128 of the versions.
TEST(SweepSchedule, ABulkLoadHalvesTheSweepsOfALargeTimeline) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  ASSERT_TRUE(Check(schedule, inputs, kLargeInVain));
  for (const int expected : {33, 65, 65}) {
    int checks = 0;
    do {
      AddRecords(schedule, inputs, kVersions / 128);
    } while (++checks < 1000 && !Check(schedule, inputs, kLargeInVain));
    EXPECT_EQ(checks, expected);
  }
}

TEST(SweepSchedule, RetainedLogMustDoubleALargeTimeline) {
  const auto mib_until_a_sweep = [](bool expires) {
    SweepSchedule schedule;
    SweepSchedule::Inputs inputs;
    EXPECT_TRUE(Check(schedule, inputs, kLargeInVain));
    CoalescePlan plan;
    plan.boxcars.push_back({{}, BytesRef::Own(std::string(1 << 20, 'x'))});
    int mib = 0;
    do {
      schedule.CountCoalescing(plan);
      inputs.coalesced = inputs.coalesced.Next();
      if (expires) inputs.floor = inputs.coalesced;
    } while (++mib < 2000 && !Check(schedule, inputs, kLargeInVain));
    return mib;
  };
  EXPECT_EQ(mib_until_a_sweep(true), 256);
  EXPECT_EQ(mib_until_a_sweep(false), 1024);
}

TEST(SweepSchedule, ASmallTimelineIsSweptAsSoonAsItIsAtRest) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  const SweepResult small{.usage = {.live_bytes = 80 << 20}, .versions = 10'000, .replaced = {}};
  ASSERT_TRUE(Check(schedule, inputs, small));
  for (int round = 0; round < 5; ++round) {
    AddRecords(schedule, inputs, 1);
    EXPECT_EQ(ChecksUntilASweep(schedule, inputs, small), 2);
  }
}

TEST(SweepSchedule, RetriesOnALowDiskAtEveryTenthCheck) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.disk_low = true;
  const SweepResult no_space{.usage = {}, .postponed = true, .replaced = {}};
  int sweeps = 0;
  for (int check = 0; check < 30; ++check) sweeps += Check(schedule, inputs, no_space) ? 1 : 0;
  EXPECT_EQ(sweeps, 4);
  inputs.floor = Lsn(5);
  SweepResult progress = no_space;
  for (uint64_t garbage = 5; garbage > 0; --garbage) {
    progress.usage.garbage_bytes = garbage;
    EXPECT_TRUE(Check(schedule, inputs, progress)) << "at once after a change, and after progress";
  }
}

}  // namespace
}  // namespace hexad::storage_node
