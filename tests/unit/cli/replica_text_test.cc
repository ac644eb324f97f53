#include "cli/replicas/replica_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

namespace hexad::cli {
namespace {

control::VolumePicture VolumeWithReplicas() {
  control::VolumePicture volume{.name = "shop", .reader_address = "127.0.0.1:7082"};
  volume.replicas = {
      {.name = "shop.1", .state = control::ReplicaState::kStreaming, .lag_us = 0},
      {.name = "shop.2", .state = control::ReplicaState::kStreaming, .lag_us = 4'000},
      {.name = "shop.3",
       .state = control::ReplicaState::kLagging,
       .lag_us = 40'000'000,
       .problem = {"shop.3 lags", "", "hexad logs shop.3"}}};
  return volume;
}

TEST(ReplicaText, TheSummaryHasTheLagOfThoseThatServe) {
  control::VolumePicture volume = VolumeWithReplicas();
  EXPECT_EQ(ReplicaSummary(volume),
            "2 of 3 replicas serve reads, at most 4.0 ms behind; shop.3 is lagging.");
  for (control::ReplicaStatus& replica : volume.replicas)
    replica.state = control::ReplicaState::kPaused;
  EXPECT_EQ(ReplicaSummary(volume), "");
}

TEST(ReplicaText, StatusNamesTheAddressAndEachState) {
  std::ostringstream out;
  PrintReplicas({}, /*colour=*/false, out);
  EXPECT_EQ(out.str(), "");
  PrintReplicas(VolumeWithReplicas(), /*colour=*/false, out);
  EXPECT_THAT(out.str(), testing::HasSubstr("readers at 127.0.0.1:7082"));
  EXPECT_THAT(out.str(), testing::ContainsRegex("shop.3 .* lagging"));
}

TEST(ReplicaText, JsonTellsNoLagFromAnUnknownValue) {
  const auto first = ReplicasJson(VolumeWithReplicas()).at(0);
  EXPECT_EQ(first.at("lag_us"), 0);
  EXPECT_TRUE(first.at("local_bytes").is_null());
  EXPECT_TRUE(first.at("problem").is_null());
}

}  // namespace
}  // namespace hexad::cli
