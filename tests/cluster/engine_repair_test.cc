// A repairer and an open volume, against storage nodes in this process.
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <optional>

#include "compute/repair/give_orders.h"
#include "compute/server/repair_thread.h"
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

class EngineRepairTest : public EngineTest {
 protected:
  std::shared_ptr<const ClusterNodes> Nodes() {
    return ConnectNodes(nodes_.topology(), kPatience).value();
  }
  // Takes turns, with a commit before each, until all is well.
  void Repair(Volume& volume) {
    Repairer repairer(std::make_shared<GrpcNodeCalls>(Nodes()));
    std::string story;
    EXPECT_TRUE(Eventually([&] {
      EXPECT_TRUE(Put(volume, 0, std::to_string(++commits_)).ok());
      const RepairTurn turn = repairer.Turn();
      story.clear();
      for (const TakenStep& taken : turn.taken) {
        story += Describe(taken.step) + ": " + taken.status.ToString() + "\n";
      }
      for (const RepairWait& wait : turn.state.plan.waits) story += Describe(wait) + "\n";
      return turn.state.AllIsWell() &&
             turn.state.view.reports.size() == turn.state.view.nodes.size();
    })) << story;
  }
  void Wipe(int node) {
    nodes_.Stop(node);
    nodes_.Wipe(node);
    nodes_.Start(node);
  }

  int commits_ = 0;
};

TEST_F(EngineRepairTest, WipedNodesBecomeWholeWhileAVolumeIsWritten) {
  CreateOptions options;
  options.pages_per_pg = 16;
  Create(options);
  auto volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  for (uint32_t page = 1; page < 20; ++page) ASSERT_TRUE(Put(*volume, page, "kept").ok());
  for (const int node : {1, 2, 3, 4}) {
    Wipe(node);
    Repair(*volume);
  }
  // Only disks that were filled are left, for names and pages.
  for (const int node : {5, 6}) nodes_.Stop(node);
  ASSERT_TRUE(Put(*volume, 0, "last").ok());
  volume = nullptr;
  volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  for (uint32_t page = 0; page < 20; ++page) {
    EXPECT_EQ(Text(volume->ReadNewest(PageNo(page)).value(), 4), page == 0 ? "last" : "kept");
  }
  EXPECT_TRUE(cluster_->Create("other", {}).ok()) << "a new PG lies on the new disks";
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster_->Drop("main", false))) << "it has a writer";
}

TEST_F(EngineRepairTest, TheThreadRepairsAndStopsAtOnce) {
  Create();
  const auto server = metrics::MetricsServer::Start("").value();
  std::optional<RepairThread> thread;
  Wipe(6);
  thread.emplace(Nodes(), RepairOptions(), RepairMetrics(*server));
  Repairer looker(std::make_shared<GrpcNodeCalls>(Nodes()));
  ASSERT_TRUE(Eventually([&] { return looker.Look().AllIsWell(); }));
  std::this_thread::sleep_for(std::chrono::milliseconds(300));  // into its pause of 2 s
  const auto start = std::chrono::steady_clock::now();
  thread.reset();
  EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(1));
}

TEST_F(EngineRepairTest, AVolumeFindsANodeThatTheClusterFileListsLater) {
  Create();
  topology::Topology five = nodes_.topology();
  five.nodes.pop_back();
  five.file = ::testing::TempDir() + "engine_repair_" + std::to_string(getpid()) + ".toml";
  std::ofstream(five.file) << topology::FormatTopology(five);
  const auto cluster = Cluster::Connect(five, kPatience).value();
  const auto volume = OpenTestVolume(*cluster);
  ASSERT_NE(volume, nullptr);
  // The new membership names n6.
  Wipe(1);
  Repair(*volume);
  std::ofstream(five.file) << topology::FormatTopology(nodes_.topology());
  for (const int node : {2, 3}) nodes_.Stop(node);
  EXPECT_TRUE(Eventually([&] { return Put(*volume, 0, "n6 is the fourth").ok(); }));
  EXPECT_EQ(std::remove(five.file.c_str()), 0);
}

TEST_F(EngineRepairTest, TheClusterOfAMajorityCounts) {
  const auto nodes = Nodes();
  const auto reform = [&](const std::string& node) {
    const AddressedOrders order = {
        {NodeId(node), quorum::Reform{nodes->id, ClusterId(2), nodes->roster}}};
    GrpcNodeCalls calls(nodes);
    ASSERT_TRUE(GiveOrders(calls, order, kPatience).at(0).ok());
  };
  for (const char* node : {"n1", "n2"}) reform(node);
  EXPECT_EQ(Nodes()->id, nodes->id);
  reform("n3");
  EXPECT_TRUE(absl::IsFailedPrecondition(ConnectNodes(nodes_.topology(), kPatience).status()));
  reform("n4");
  EXPECT_EQ(Nodes()->id, ClusterId(2));
}

}  // namespace
}  // namespace hexad::compute
