// A campaign fails if its workload no longer exercises what it is meant to.
#include "tests/sim/campaign.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hexad::sim {
namespace {

using testing::HasSubstr;

TEST(Campaign, FailsIfTheFileWorkloadHasNoBacktracksOrClones) {
  CampaignOptions campaign;
  campaign.last = 30;
  campaign.draw = [](uint64_t seed) {
    SimOptions options = DrawFileOptions(seed);
    options.safety = Duration::Millis(200);
    options.files.backtrack_every = Duration();
    options.clones = CloneLoad();
    return options;
  };
  testing::internal::CaptureStdout();
  const int exit_code = RunCampaign(campaign);
  const std::string report = testing::internal::GetCapturedStdout();
  EXPECT_EQ(exit_code, kExitMarkMissed);
  EXPECT_THAT(report, HasSubstr("never reached: a mount after a backtrack"));
  EXPECT_THAT(report, HasSubstr("never reached: a comparison of a clone's files"));
  EXPECT_THAT(report, HasSubstr("never reached: a file operation in a clone"));
}

}  // namespace
}  // namespace hexad::sim
