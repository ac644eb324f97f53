// The rules by which computes give way to each other. tests/cluster/standby_test.cc has the rest.
#include "compute/server/succession.h"

#include <gtest/gtest.h>

#include <fstream>

namespace hexad::compute {
namespace {

v1::ComputeRole WriterOf(const std::vector<ServedVolume>& volumes) {
  v1::ComputeRole role;
  role.set_well(true);
  for (const ServedVolume& volume : volumes) {
    v1::ServedVolume* told = role.add_volumes();
    told->set_name(volume.name);
    told->set_timeline(volume.timeline.value());
    told->set_epoch_number(volume.epoch);
  }
  return role;
}

TEST(Succession, TheFirstCommonVolumeDecidesBetweenTwoWriters) {
  const std::vector<ServedVolume> one = {{"a", TimelineId(1), 5}, {"b", TimelineId(2), 1}};
  const std::vector<ServedVolume> other = {{"a", TimelineId(1), 4}, {"b", TimelineId(2), 9}};
  EXPECT_TRUE(IsReplacedBy(other, WriterOf(one)));
  EXPECT_FALSE(IsReplacedBy(one, WriterOf(other)));
}

TEST(Succession, NeitherAnotherTimelineNorAnOpeningReplacesAWriter) {
  EXPECT_FALSE(IsReplacedBy({{"a", TimelineId(1), 1}}, WriterOf({{"a", TimelineId(2), 9}})));
  EXPECT_FALSE(IsReplacedBy({{"a", TimelineId(1), 1}}, WriterOf({{"a"}})));
}

TEST(Succession, AWriterWithoutVolumesGivesWayOnlyToAWriterThatIsWell) {
  const std::vector<ServedVolume> fenced = {{"a", TimelineId(1), 1, true, /*fenced=*/true}};
  v1::ComputeRole peer = WriterOf({{"b", TimelineId(2), 1}});
  EXPECT_TRUE(IsReplacedBy(fenced, peer));
  peer.set_well(false);
  EXPECT_FALSE(IsReplacedBy(fenced, peer));
}

TEST(Succession, TheLowestStandbyThatReachesTheNodesGoesFirst) {
  v1::ComputeRole standby;
  standby.set_standby(true);
  standby.set_reaches_nodes(true);
  EXPECT_TRUE(YieldsTo("b", {{"a", standby}}));
  EXPECT_FALSE(YieldsTo("a", {{"b", standby}}));
  standby.set_reaches_nodes(false);
  EXPECT_FALSE(YieldsTo("b", {{"a", standby}}));
  standby.set_taking_over(true);
  EXPECT_TRUE(YieldsTo("a", {{"b", standby}})) << "an opening under way is not outbid";
}

TEST(Succession, AListOfComputesWithAWrongLineIsRefused) {
  const std::string file = testing::TempDir() + "/succession-computes";
  for (const char* wrong : {"a\n", "a 7000\n", "a h:1 more\n", "a h:1\na h:2\n"}) {
    std::ofstream(file) << wrong;
    EXPECT_TRUE(absl::IsInvalidArgument(ReadComputes(file).status())) << wrong;
  }
  std::ofstream(file) << "a h:1\n\nb h:2\n";
  EXPECT_EQ(ReadComputes(file).value().at("b"), "h:2");
}

}  // namespace
}  // namespace hexad::compute
