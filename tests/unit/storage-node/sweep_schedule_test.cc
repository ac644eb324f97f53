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

// The floor passes 1% of the versions between two checks.
int SweepsWhileTheFloorRises(uint64_t dropped) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.coalesced = Lsn(10'000);
  int sweeps = 0;
  for (uint64_t floor = 100; floor < 10'000; floor += 100) {
    inputs.floor = Lsn(floor);
    const SweepResult result{
        .usage = {}, .versions = 10'000, .above_floor = 10'000 - floor, .dropped = dropped};
    sweeps += Check(schedule, inputs, result) ? 1 : 0;
  }
  return sweeps;
}

TEST(SweepSchedule, ScansLessOftenWhileNothingIsDropped) {
  EXPECT_EQ(SweepsWhileTheFloorRises(600), 15);
  EXPECT_EQ(SweepsWhileTheFloorRises(0), 4);
}

TEST(SweepSchedule, RetriesOnALowDiskAtEveryTenthCheck) {
  SweepSchedule schedule;
  SweepSchedule::Inputs inputs;
  inputs.disk_low = true;
  const SweepResult no_space{.usage = {}, .postponed = true};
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
