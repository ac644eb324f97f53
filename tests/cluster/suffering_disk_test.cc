// Real processes whose kernel says no: fsync fails, the disk is full. No root needed
// (launcher/faults/process_faults.h); tmpfs and ext4 of their own are in damaged_disk_test and
// power_cut_cluster_test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>

#include "launcher/faults.h"
#include "launcher/faults/process_faults.h"
#include "launcher/machine/ports.h"
#include "process/wait.h"
#include "tests/cluster/background_load.h"
#include "tests/unit/http_get.h"

namespace hexad::cluster_test {
namespace {

using control::NodePicture;
using control::NodeState;

constexpr uint64_t kManyMtrs = 2000;

class SufferingDisk : public testing::Test {
 protected:
  static launcher::ClusterRequest WithFaults() {
    launcher::ClusterRequest request;
    request.faults = true;
    return request;
  }
  SufferingDisk() : cluster_(WithFaults()), volume_(cluster_, "bench") {}

  faults::ProcessFaults Of(const std::string& node) {
    auto block = launcher::FaultsOfProcess(cluster_.launcher().dir(), node);
    EXPECT_TRUE(block.ok()) << block.status();
    return *std::move(block);
  }
  void AwaitNodes(size_t count, const std::function<bool(const NodePicture&)>& are) {
    const absl::Status seen = process::WaitUntil(
        {"nodes to notice", process::Millis(60'000), ""}, [&]() -> absl::StatusOr<bool> {
          return static_cast<size_t>(std::ranges::count_if(cluster_.Look().nodes, are)) == count;
        });
    EXPECT_TRUE(seen.ok()) << seen << "\n" << cluster_.Run({"status"}).out;
  }
  std::string Acks() const { return cluster_.folder().root() + "/acks"; }
  void Prove(uint64_t acked) {
    const Outcome verify = cluster_.Run({"verify", "bench", "--ack-log", Acks(), "--json"}, 90);
    ASSERT_EQ(verify.exit_code, 0) << verify.Said();
    EXPECT_EQ(verify.Json().at("present"), acked);
    EXPECT_EQ(verify.Json().at("segments"), 6);
  }

  ScratchCluster cluster_;
  OpenedVolume volume_;
};

// What a failed fsync left on the disk is not known, so the node stops, and does not start on that
// disk again; what it had acknowledged before is on the others' disks.
TEST_F(SufferingDisk, NodesWhoseFsyncFailsStopForGoodAndCostNoCommit) {
  ASSERT_TRUE(volume_.ok());
  BackgroundLoad load(*volume_, Acks());
  ASSERT_TRUE(load.AwaitMore(kManyMtrs));
  Of("n2")->sync_error = EIO;
  Of("n5")->sync_error = ENOSPC;  // of an fsync, that is a lost write all the same
  AwaitNodes(2, [](const NodePicture& node) { return node.state == NodeState::kDown; });
  EXPECT_TRUE(load.AwaitMore(kManyMtrs)) << "four are enough";
  ASSERT_TRUE(launcher::HealFaults(cluster_.launcher()).ok());  // `heal` would also start them
  for (const char* node : {"n2", "n5"}) {
    const Outcome restart = cluster_.Run({"restart", node});
    EXPECT_EQ(restart.exit_code, 1) << restart.Said();
    EXPECT_THAT(restart.err, testing::HasSubstr("stopped after a failed write"));
    const Outcome wipe = cluster_.Run({"wipe", node});
    EXPECT_EQ(wipe.exit_code, 0) << wipe.Said();
  }
  cluster_.AwaitWhole();
  EXPECT_TRUE(load.AwaitMore(kManyMtrs));
  const workload::WriteResult result = load.End();
  EXPECT_TRUE(result.ended.ok()) << result.ended;
  EXPECT_EQ(result.failed + result.unknown, 0u);
  Prove(result.acked);
}

// With one sync for each boxcar its acks would come later and later.
TEST_F(SufferingDisk, ANodeWithASlowDiskSyncsItsBacklogAtOnce) {
  ASSERT_TRUE(volume_.ok());
  constexpr int kCommits = 100;
  const std::string address =
      cluster_.Run({"status", "--json"}).Json().at("nodes").at(0).at("metrics");
  const auto metric = [port = launcher::ParseAddress(address)->port](const std::string& name) {
    const std::string page = unit::HttpGet(port, "/metrics");
    return std::stod(page.substr(page.find("\n" + name + " ")).substr(name.size() + 1));
  };
  const double syncs_before = metric("hexad_node_synced_write_seconds_count");
  Of("n1")->sync_delay_us = 500'000;
  for (int i = 0; i < kCommits; ++i) {
    ASSERT_EQ(PutDurably(*volume_, PageNo(0), std::to_string(i)), absl::OkStatus());
  }
  const absl::Status caught_up =
      process::WaitUntil({"n1 to catch up", process::Millis(60'000), ""}, [&] {
        return std::ranges::all_of(volume_->Status().pgs.at(0).members, [&](const auto& member) {
          return member.scl >= volume_->vdl();
        });
      });
  ASSERT_TRUE(caught_up.ok()) << caught_up;
  EXPECT_GE(metric("hexad_node_synced_write_seconds_sum"), 0.5) << "the disk was not slow";
  EXPECT_LT(metric("hexad_node_synced_write_seconds_count") - syncs_before, kCommits / 2);
}

TEST_F(SufferingDisk, TwoFullDisksCostNoCommitAndGoOnWithoutARestart) {
  ASSERT_TRUE(volume_.ok());
  BackgroundLoad load(*volume_, Acks());
  ASSERT_TRUE(load.AwaitMore(kManyMtrs));
  const auto full = [](const NodePicture& node) { return node.disk_full; };
  Of("n2")->disk_full = 1;
  Of("n5")->disk_full = 1;
  AwaitNodes(2, full);
  EXPECT_TRUE(load.AwaitMore(kManyMtrs)) << "four are enough";
  Of("n2").Heal();
  Of("n5").Heal();
  AwaitNodes(0, full);
  EXPECT_TRUE(load.AwaitMore(kManyMtrs));
  const workload::WriteResult result = load.End();
  EXPECT_TRUE(result.ended.ok()) << result.ended;
  EXPECT_EQ(result.failed + result.unknown, 0u);
  AwaitNodes(6, [](const NodePicture& node) { return node.state == NodeState::kUp; });
  Prove(result.acked);
}

}  // namespace
}  // namespace hexad::cluster_test
