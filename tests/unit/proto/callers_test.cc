#include "control/callers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "control/mount_client.h"
#include "proto/node.pb.h"
#include "storage-node/io/caller_list.h"

namespace hexad::storage_node {
namespace {

class CallersTest : public testing::Test {
 protected:
  void Announce(uint64_t id, const std::string& kind, std::optional<uint64_t> stream = {}) {
    v1::Caller wire;
    proto::CallerToWire({.kind = kind, .volume = "files", .id = id}, &wire);
    now_ += std::chrono::milliseconds(1);
    list_.OnCall(wire.SerializeAsString(), stream, now_);
  }
  static auto HasId(uint64_t id) { return testing::Field(&proto::Caller::id, id); }

  CallerList list_;
  CallerList::Clock::time_point now_;
};

TEST_F(CallersTest, ACallerIsConnectedUntilItsLastStreamCloses) {
  Announce(1, "mount", 7);
  Announce(1, "mount", 8);
  list_.OnStreamClosed(7, now_);
  now_ += CallerList::kKeepLastMount;
  EXPECT_TRUE(list_.List(now_).at(0).connected);
  list_.OnStreamClosed(8, now_);
  EXPECT_FALSE(list_.List(now_).at(0).connected);
  EXPECT_EQ(list_.List(now_ + std::chrono::seconds(2)).at(0).idle_ms, 2'000U);
}

TEST_F(CallersTest, OnlyTheLastMountOutlivesTheIdleTimeout) {
  Announce(1, "mount");
  Announce(2, "mount");
  Announce(3, "serve");
  EXPECT_EQ(list_.List(now_).size(), 3U);
  EXPECT_THAT(list_.List(now_ + CallerList::kKeepIdle), testing::ElementsAre(HasId(2)));
  EXPECT_TRUE(list_.List(now_ + CallerList::kKeepLastMount).empty());
}

TEST_F(CallersTest, AFullListKeepsConnectedCallers) {
  Announce(1, "mount", 7);
  for (uint64_t id = 2; id < CallerList::kMaxCallers + 10; ++id) Announce(id, "serve");
  EXPECT_EQ(list_.List(now_).size(), CallerList::kMaxCallers);
  EXPECT_THAT(list_.List(now_), testing::Contains(HasId(1)));
}

TEST_F(CallersTest, MalformedMetadataIsIgnored) {
  list_.OnCall("\xff\xff", 7, now_);
  list_.OnCall("", 8, now_);
  list_.OnStreamClosed(7, now_);
  EXPECT_TRUE(list_.List(now_).empty());
}

TEST_F(CallersTest, TheNewestReportOfThisClusterWins) {
  const auto node = [](uint64_t cluster, uint64_t idle_ms) {
    v1::NodeDescription description;
    description.set_cluster(cluster);
    proto::CallerToWire({.id = 1, .idle_ms = idle_ms}, description.add_callers());
    return description;
  };
  const auto merged = control::MergeCallers(
      {node(5, 900), node(5, 20), node(5, 300), node(6, 1), absl::UnavailableError("down")},
      ClusterId(5));
  ASSERT_EQ(merged.size(), 1U);
  EXPECT_EQ(merged[0].idle_ms, 20U);
}

TEST_F(CallersTest, TheWriterIsTheNewestMountThatIsNotFenced) {
  const auto report = [](uint32_t epoch, const std::string& mode) {
    v1::MountDescription description;
    description.mutable_volume()->set_name("files");
    description.mutable_volume()->set_epoch_number(epoch);
    description.mutable_volume()->set_mode(mode);
    return control::MountReport{{}, description};
  };
  const std::vector mounts{report(1, "read-write"), report(2, "read-only"), report(3, "fenced")};
  EXPECT_EQ(control::WritingMount(mounts, "files"), &mounts[1]);
  EXPECT_EQ(control::WritingMount(mounts, "other"), nullptr);
}

}  // namespace
}  // namespace hexad::storage_node
