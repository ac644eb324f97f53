// A repairer and an open volume, against storage nodes in this process.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <fstream>
#include <optional>

#include "compute/repair/give_orders.h"
#include "compute/server/repair_thread.h"
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

// Passes every wait to a function of the test, which may change its deadline.
class InterceptingPort final : public BlockingPort {
 public:
  using Wait = std::function<bool(Event&, Instant)>;
  explicit InterceptingPort(Wait wait) : wait_(std::move(wait)) {}
  Instant Now() const override { return real_->Now(); }
  std::shared_ptr<Event> NewEvent() override {
    return std::make_shared<InterceptedEvent>(real_->NewEvent(), wait_);
  }

 private:
  class InterceptedEvent final : public Event {
   public:
    InterceptedEvent(std::shared_ptr<Event> real, Wait wait)
        : real_(std::move(real)), wait_(std::move(wait)) {}
    void Set() override { real_->Set(); }
    bool WaitUntil(Instant deadline) override { return wait_(*real_, deadline); }

   private:
    const std::shared_ptr<Event> real_;
    const Wait wait_;
  };

  const std::shared_ptr<BlockingPort> real_ = NewThreadBlockingPort();
  const Wait wait_;
};

bool WritesToAllSix(const quorum::PgDescription& pg) {
  return pg.members.size() == 6 && std::ranges::all_of(pg.members, [](const auto& member) {
           return member.up && member.begun && member.trusted;
         });
}

class EngineRepairTest : public EngineTest {
 protected:
  std::shared_ptr<const ClusterNodes> Nodes() {
    return ConnectNodes(nodes_.topology(), kPatience).value();
  }
  // Takes turns, with a commit before each, until `done`.
  void Repair(Volume& volume,
              const std::function<bool(const RepairState&)>& done = &RepairState::AllIsWell) {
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
      return done(turn.state) && turn.state.view.reports.size() == turn.state.view.nodes.size();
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
    ASSERT_TRUE(
        Eventually([&] { return std::ranges::all_of(volume->Status().pgs, WritesToAllSix); }));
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
  const RepairMetrics metrics(*server);
  // The thread sets this gauge after each turn, right before it pauses.
  prometheus::Gauge& waits = server->Gauge("hexad_compute_repair_waits", "");
  std::atomic<bool> repaired = false;
  std::atomic<bool> paused = false;
  std::atomic<bool> timed_out = false;
  const auto nodes = std::make_shared<ClusterNodes>(*Nodes());
  nodes->port = std::make_shared<InterceptingPort>([&](Event& event, Instant deadline) {
    if (!repaired || waits.Value() < 0) return event.WaitUntil(deadline);
    paused = true;
    if (!event.WaitUntil(deadline + kPatience)) timed_out = true;
    return !timed_out;
  });
  Wipe(6);
  std::optional<RepairThread> thread(std::in_place, nodes, RepairOptions(), metrics);
  Repairer looker(std::make_shared<GrpcNodeCalls>(Nodes()));
  ASSERT_TRUE(Eventually([&] { return looker.Look().AllIsWell(); }));
  waits.Set(-1);
  repaired = true;
  ASSERT_TRUE(Eventually([&] { return paused.load(); }));
  thread.reset();
  EXPECT_FALSE(timed_out) << "the destructor did not interrupt the pause";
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
  Repair(*volume, [](const RepairState& state) {
    const PgHealth& pg = state.health.pgs.at(0);
    return pg.members.size() == 6 && pg.healthy.size() == 5 &&
           pg.members[pg.membership.IndexOf(NodeId("n6")).value()].Worst() == CopyState::kCutOff;
  });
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
