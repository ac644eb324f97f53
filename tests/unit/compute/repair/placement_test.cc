#include "compute/repair/core/placement.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "compute/repair/node_list.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::compute {
namespace {

// Founders n1 to n6 with the disks 1 to 6, and the added node n7 in the AZ of n5 and n6.
class PlacementTest : public ::testing::Test {
 protected:
  PlacementTest() {
    view_.cluster = ClusterId(9);
    for (uint64_t n = 1; n <= 7; ++n) {
      const NodeId node(absl::StrCat("n", n));
      quorum::DiskReport& disk = view_.reports[node];
      disk.node = node;
      disk.az = view_.nodes[node] = AzId(n <= 2 ? "a" : n <= 4 ? "b" : "c");
      disk.incarnation = Incarnation(n);
      disk.cluster = view_.cluster;
      if (n <= 6) view_.founders.push_back({node, disk.az, disk.incarnation});
    }
  }
  static std::string Disks(const std::vector<quorum::RosterNode>& disks) {
    std::string text;
    for (const auto& disk : disks) absl::StrAppend(&text, disk.incarnation.value());
    return text;
  }

  ClusterView view_;
};

TEST_F(PlacementTest, NodesCountWithTheDisksThatTheyHaveNow) {
  view_.reports[NodeId("n1")].incarnation = Incarnation(8);
  view_.reports[NodeId("n1")].voters = {{NodeId("n2"), Incarnation(9), 1}};
  view_.reports.erase(NodeId("n2"));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "8934567");
}

TEST_F(PlacementTest, ASilentNodeIsLeftOutWhileTheOthersAreEnough) {
  view_.reports.erase(NodeId("n6"));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123457");
  view_.reports.erase(NodeId("n7"));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123456");
}

TEST_F(PlacementTest, ADrainedNodeIsLeftOutWhileTheOthersAreEnough) {
  view_.orders = {{NodeId("n6"), {.drained = true}}};
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123457");
  view_.reports.erase(NodeId("n7"));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123456");
}

TEST_F(PlacementTest, AnOutageInOneZoneDoesNotAffectTheChoiceInAnother) {
  for (const char* node : {"n1", "n2", "n6"}) view_.reports.erase(NodeId(node));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123457");
}

TEST_F(PlacementTest, AnUnreachableSuccessorIsUsedInsteadOfItsRemovedFounder) {
  view_.reports[NodeId("n1")].voters = {{NodeId("n6"), Incarnation(7), 1, NodeId("n7")}};
  view_.nodes.erase(NodeId("n6"));
  for (const char* node : {"n5", "n6", "n7"}) view_.reports.erase(NodeId(node));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123457");
}

TEST_F(PlacementTest, AFullDiskIsLeftOut) {
  view_.reports[NodeId("n7")].disk_full = true;
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123456");
}

TEST(ListNodes, MarksAFullDiskAsDrained) {
  const auto nodes = std::make_shared<NodesInMemory>();
  nodes->edit_report = [](quorum::DiskReport& report) {
    report.disk_full = report.node == NodeId("n2");
  };
  const quorum::NodesListed listed = ListNodes(nodes, /*copies=*/3);
  ASSERT_EQ(listed.nodes.size(), 6u);
  for (const auto& [id, node] : listed.nodes) EXPECT_EQ(node.drained, id == NodeId("n2")) << id;
}

TEST_F(PlacementTest, OfFourZonesTheWorstIsLeftOut) {
  for (const uint64_t n : {8, 9}) {
    const NodeId node(absl::StrCat("n", n));
    quorum::DiskReport& disk = view_.reports[node];
    disk.node = node;
    disk.az = view_.nodes[node] = AzId("d");
    disk.incarnation = Incarnation(n);
    disk.cluster = view_.cluster;
  }
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "123456789");
  for (const char* node : {"n1", "n3", "n4"}) view_.reports.erase(NodeId(node));
  EXPECT_EQ(Disks(DisksForNewPg(view_, 6)), "1256789");
}

}  // namespace
}  // namespace hexad::compute
