// Which volume owns what is stored under a name.
#include "servers/core/leftover_settings.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "compute/core/volume_policy.h"

namespace hexad::servers {
namespace {

using compute::VolumeId;
using compute::VolumePolicy;

constexpr VolumeId kOldVolume(1);
constexpr VolumeId kNewVolume(2);

TEST(LeftoverSettingsTest, ANewVolumeAdoptsNothingOfAnEarlierOne) {
  for (const bool awaits : {false, true}) {
    const StoredSettings old{kOldVolume, awaits};
    EXPECT_EQ(FindLeftoverSettings({old, old, VolumePolicy{.id = kNewVolume}}),
              (LeftoverSettings{true, true, VolumeId()}));
  }
}

TEST(LeftoverSettingsTest, ALateCleanupLeavesTheNextClone) {
  const StoredSettings old{kOldVolume, false};
  const StoredSettings next{kNewVolume, true};
  EXPECT_EQ(FindLeftoverSettings({old, old, {}}), (LeftoverSettings{true, true, VolumeId()}));
  EXPECT_EQ(FindLeftoverSettings({old, next, {}}), (LeftoverSettings{true, false, VolumeId()}));
  EXPECT_EQ(FindLeftoverSettings({{}, next, {}}), LeftoverSettings());
  EXPECT_EQ(FindLeftoverSettings({next, next, {}}), (LeftoverSettings{false, false, kNewVolume}));
}

TEST(LeftoverSettingsTest, AVolumeNeverLosesItsOwnOrThoseOfAReleaseWithoutIds) {
  const std::vector<std::optional<StoredSettings>> own = {
      std::nullopt, StoredSettings{}, StoredSettings{.await_volume = true},
      StoredSettings{kNewVolume, false}, StoredSettings{kNewVolume, true}};
  // Such a release may also have erased the volume's id, in a reset or a recovery.
  for (const VolumeId id : {kNewVolume, VolumeId()}) {
    for (const auto& server : own) {
      for (const auto& scripts : own) {
        const LeftoverSettings found =
            FindLeftoverSettings({server, scripts, VolumePolicy{.id = id}});
        EXPECT_FALSE(found.server || found.scripts);
      }
    }
  }
}

TEST(LeftoverSettingsTest, AServerThatStaysKeepsItsScripts) {
  EXPECT_EQ(FindLeftoverSettings(
                {StoredSettings{VolumeId(), true}, StoredSettings{kOldVolume, false}, {}}),
            (LeftoverSettings{false, false, kOldVolume}));
}

TEST(VolumeIdTest, ACloneHasOnlyTheParentThatItWasMadeFrom) {
  const VolumePolicy first{.created_ms = 10, .id = kOldVolume};
  const VolumePolicy reset{.created_ms = 30, .id = kOldVolume};
  const VolumePolicy second{.created_ms = 30, .id = kNewVolume};
  VolumePolicy clone{.parent = "shop", .created_ms = 20, .parent_id = kOldVolume};
  EXPECT_TRUE(clone.IsCloneOf("shop", first));
  EXPECT_TRUE(clone.IsCloneOf("shop", reset));
  EXPECT_FALSE(clone.IsCloneOf("shop", second));
  EXPECT_FALSE(clone.IsCloneOf("hr", first));
  clone.parent_id = {};  // by a release without ids
  EXPECT_TRUE(clone.IsCloneOf("shop", first));
  EXPECT_TRUE(clone.IsCloneOf("shop", {.created_ms = 30}));
  EXPECT_FALSE(clone.IsCloneOf("shop", second));
}

}  // namespace
}  // namespace hexad::servers
