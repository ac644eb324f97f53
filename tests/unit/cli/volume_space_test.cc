// From the nodes' descriptions to the space table of `hexad volume list`.
#include "cli/status/volume_space.h"

#include <gmock/gmock.h>

#include <sstream>
#include <string>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/history/snapshot_text.h"
#include "control/status/ancestry.h"
#include "control/status/space_holders.h"
#include "control/status/space_usage.h"

namespace hexad::cli {
namespace {

class VolumeSpaceTest : public testing::Test {
 protected:
  // Each copy is on a node of its own.
  v1::SegmentDescription& AddCopy(uint64_t timeline, uint64_t pg, uint64_t bytes) {
    cluster_.nodes.emplace_back().state = control::NodeState::kUp;
    v1::SegmentDescription& copy =
        *descriptions_.emplace_back(v1::NodeDescription())->add_segments();
    copy.set_timeline(timeline);
    copy.set_pg(pg);
    copy.set_own_bytes(bytes);
    return copy;
  }
  void Name(uint64_t timeline, const std::string& name) {
    control::VolumePicture& volume = cluster_.volumes.emplace_back();
    volume.timeline = timeline;
    volume.name = name;
  }
  // The table without its padding.
  std::string Printed() {
    control::AddSpaceUsage(descriptions_, cluster_);
    std::ostringstream out;
    PrintSpaceUsage(cluster_, /*colour=*/false, out);
    return absl::StrJoin(absl::StrSplit(out.str(), ' ', absl::SkipEmpty()), " ");
  }

  control::AdminClient::Descriptions descriptions_;
  control::ClusterStatus cluster_;
};

TEST_F(VolumeSpaceTest, SumsTheLargestSweptCopyOfEachPg) {
  Name(1, "v");
  AddCopy(1, 1, 100).mutable_usage()->set_live_bytes(10);
  AddCopy(1, 1, 200).mutable_usage()->set_live_bytes(20);
  AddCopy(1, 1, 900);
  AddCopy(1, 2, 50).mutable_usage()->set_history_bytes(5);
  AddCopy(1, 2, 700).mutable_usage()->set_history_bytes(70);
  cluster_.nodes.back().state = control::NodeState::kDown;
  AddCopy(1, 2, 800).mutable_usage()->set_live_bytes(80);
  cluster_.nodes.back().disk_full = true;
  EXPECT_THAT(Printed(), testing::HasSubstr("v 250 B 20 B 5 B 0 B 0 B 0 B 0 B 250 B"));
}

TEST_F(VolumeSpaceTest, ShowsNoSplitUntilEveryPgIsSwept) {
  Name(1, "v");
  AddCopy(1, 1, 900);
  AddCopy(1, 2, 100).mutable_usage()->set_live_bytes(10);
  EXPECT_THAT(Printed(), testing::HasSubstr(" - - - - - - "));
}

TEST_F(VolumeSpaceTest, AParentNamesItsClonesAndPromisesOnlyWhatTheyCannotShare) {
  Name(1, "parent");
  Name(2, "child");
  v1::TimelineUsage& usage = *AddCopy(1, 1, 500).mutable_usage();
  usage.set_clone_bytes(300);
  usage.set_garbage_bytes(7);
  AddCopy(2, 1, 40).add_ancestors(1);
  const std::string table = Printed();
  EXPECT_THAT(table, testing::HasSubstr("parent 500 B 0 B 0 B 300 B (child) 0 B 0 B 7 B >= 7 B"));
  EXPECT_THAT(table, testing::HasSubstr("child 40 B - - - - - - 40 B"));
}

TEST_F(VolumeSpaceTest, HeldNamesTheReadersOfAllCopiesAndUnreleasedClones) {
  Name(1, "v");
  AddCopy(1, 1, 500).mutable_usage()->set_held_bytes(9);
  AddCopy(1, 1, 100).add_readers("mount /m on h");
  v1::SegmentDescription& clone = AddCopy(2, 1, 40);
  clone.set_name("c");
  clone.add_held_ancestors(1);
  EXPECT_THAT(Printed(), testing::HasSubstr("9 B (mount /m on h, unreleased clone c)"));
}

TEST_F(VolumeSpaceTest, TheAdviceFitsTheLargestHolder) {
  Name(1, "v");
  Name(2, "child");
  v1::TimelineUsage& usage = *AddCopy(1, 1, 500).mutable_usage();
  const auto advice = [&] {
    cluster_.usage.clear();
    control::AddSpaceUsage(descriptions_, cluster_);
    const auto holder = LargestSpaceHolder(cluster_);
    return holder.has_value() ? holder->what + ": " + holder->remedy : "";
  };
  EXPECT_EQ(advice(), "");
  usage.set_history_bytes(10);
  EXPECT_THAT(advice(), testing::ContainsRegex("^history of v: .*retain v .*deletes its history"));
  usage.set_log_bytes(20);
  cluster_.volumes[0].pgs.emplace_back().segments.push_back({.node = "n6"});
  EXPECT_THAT(advice(), testing::StartsWith("log of v (n6): bring these nodes back"));
  usage.set_clone_bytes(30);
  AddCopy(2, 1, 40).add_ancestors(1);
  EXPECT_THAT(advice(), testing::StartsWith("old pages of v for clones (child): drop the clones"));
}

TEST_F(VolumeSpaceTest, LogNamesTheBackup) {
  Name(1, "v");
  AddCopy(1, 1, 500).mutable_usage()->set_log_bytes(9);
  cluster_.jobs.all.push_back({{control::JobKind::kBackup, "v"}, control::JobSpec()});
  EXPECT_THAT(Printed(), testing::HasSubstr("9 B (backup)"));
}

TEST_F(VolumeSpaceTest, ADroppedParentIsListedWithTheClonesThatKeepIt) {
  Name(2, "child");
  v1::SegmentDescription& parent = AddCopy(1, 1, 500);
  parent.set_dropped(true);
  parent.mutable_usage()->set_clone_bytes(300);
  AddCopy(2, 1, 40).add_ancestors(1);
  EXPECT_THAT(Printed(), testing::HasSubstr("(dropped) 500 B 0 B 0 B 300 B (child) 0 B 0 B 0 B -"));
}

TEST_F(VolumeSpaceTest, AVolumeThatMovedKeepsItsEarlierTimelinesAndItsClones) {
  const compute::VolumeId id(1);
  Name(3, "shop");
  Name(4, "dev");
  cluster_.volumes[0].policy = {.id = id, .moved_from = TimelineId(2), .moved_to = TimelineId(3)};
  cluster_.volumes[1].policy = {.parent = "shop", .parent_id = id};
  cluster_.volumes[1].parent_timeline = 1;
  AddCopy(1, 1, 500).set_dropped(true);
  AddCopy(2, 1, 70).set_dropped(true);
  AddCopy(3, 1, 40).add_ancestors(1);
  control::AddAncestry(cluster_);
  EXPECT_EQ(cluster_.volumes[1].parent, "shop");
  const std::string table = Printed();
  EXPECT_THAT(table, testing::HasSubstr("shop (earlier) 570 B"));
  EXPECT_THAT(table, testing::Not(testing::HasSubstr("(dropped)")));
}

TEST_F(VolumeSpaceTest, ALostVolumeIsListedWithItsNamedSnapshots) {
  Name(5, "shop");  // another volume
  for (const auto& [timeline, name] : {std::pair(2, "old"), std::pair(3, "new")}) {
    cluster_.snapshots[timeline] = {.name = name,
                                    .volume_id = compute::VolumeId(1),
                                    .volume = "shop",
                                    .time_ms = timeline,
                                    .timeline = TimelineId(1)};
  }
  AddCopy(1, 1, 500).set_dropped(true);
  control::AddAncestry(cluster_);
  ASSERT_EQ(cluster_.dropped.size(), 1U);
  EXPECT_EQ(cluster_.dropped[0].name, "new");
  EXPECT_THAT(Printed(), testing::HasSubstr("shop (dropped) 500 B"));
  std::ostringstream out;
  PrintDroppedVolumes(cluster_, out);
  EXPECT_THAT(out.str(), testing::ContainsRegex("new, old.*undrop shop --id 0000000000000001"));
}

}  // namespace
}  // namespace hexad::cli
