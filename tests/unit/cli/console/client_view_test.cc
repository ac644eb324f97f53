// The console, `status` and the dry runs agree on what the clients of a volume will see.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <string>

#include "cli/console/commit_feed.h"
#include "cli/console/state_event.h"
#include "cli/status_view.h"
#include "cli/verbs/costs.h"
#include "control/status/placement.h"
#include "launcher/machine/folder_processes.h"
#include "tests/unit/launcher/picture_health.h"

namespace hexad::console {
namespace {

using testing::HasSubstr;

// PostgreSQL runs on volume shop in zone a, under a lease, with a standby in zone b.
class ClientViewTest : public testing::Test {
 protected:
  ClientViewTest() {
    control::PgPicture pg;
    for (int i = 0; i < 6; ++i) {
      control::NodePicture& node = cluster_.nodes.emplace_back();
      node.id = "n" + std::to_string(i + 1);
      node.az = "abc"[i / 2];
      node.address = "h" + std::to_string(i + 1) + ":7001";
      node.state = control::NodeState::kUp;
      pg.membership.members.push_back({NodeId(node.id), AzId(node.az), Incarnation(1)});
      pg.segments.push_back({.node = node.id});
    }
    cluster_.volumes.push_back(
        {.name = "shop", .timeline = 1, .writer = "shop", .server = "postgres", .pgs = {pg}});
    server().state = control::ServerState::kUp;
    server().stopped = false;
    server().leased = true;
    server().supervisors = {{"compute", 1, true}, {"standby-1", 2, false}};
    AddCompute("compute", "a", control::ComputeState::kWriter);
    AddCompute("standby-1", "b", control::ComputeState::kStandby);
    cluster_ = launcher::WithHealth(cluster_);
  }

  control::ServerStatus& server() { return cluster_.volumes[0].server_status; }
  void AddCompute(const std::string& id, const std::string& az, control::ComputeState state) {
    control::ComputePicture& compute = cluster_.computes.emplace_back();
    compute.record.id = id;
    compute.record.az = az;
    compute.state = state;
  }
  void AddSqlVolume() {
    cluster_.volumes.push_back({.name = "main", .timeline = 2, .writer = "compute"});
    cluster_ = launcher::WithHealth(cluster_);
  }
  void Kill(const std::set<std::string>& nodes) {
    for (control::NodePicture& node : cluster_.nodes) {
      if (nodes.contains(node.id)) node.state = control::NodeState::kDown;
    }
    cluster_ = launcher::WithHealth(cluster_);
  }

  nlohmann::ordered_json Page(const std::string& volume = "shop") const {
    return StateOf(cluster_, {}, volume, {.writer = {.state = Writer::State::kUp}});
  }
  std::string Headline(const std::string& volume = "shop") const {
    return Page(volume)["tolerance"]["text"];
  }
  std::string Status() const {
    std::ostringstream text;
    cli::PrintStatus(cluster_, {.folder = ".hexad"}, text);
    return text.str();
  }
  std::string DryRun(const std::set<std::string>& killed) const {
    launcher::Plan plan{.action = launcher::Action::kKill,
                        .target = "",
                        .processes = {},
                        .costs = {control::CostOfLosing(cluster_, killed)},
                        .remarks = {},
                        .ends_a_writer = killed.contains("shop") || killed.contains("compute"),
                        .cluster = cluster_};
    for (const std::string& name : killed) {
      plan.processes.push_back({name, 1, launcher::ProcessState::kUp});
    }
    return cli::InShort(plan).text;
  }

  control::ClusterStatus cluster_;
  const std::set<std::string> zone_a_ = {"n1", "n2", "compute", "shop",
                                         launcher::SupervisorName("shop", "compute")};
};

TEST_F(ClientViewTest, AServerUnderALeaseStopsWithTheWriteQuorum) {
  EXPECT_THAT(Status(), HasSubstr("and still write; beyond that, the database stops"));
  Kill({"n5", "n6"});
  EXPECT_EQ(Headline(), "If one more node fails, the database stops.");
  EXPECT_EQ(Page()["tolerance"]["losses"][0]["reads"], "stop");
  EXPECT_THAT(Status(), HasSubstr("one more lost node stops the database"));
  EXPECT_EQ(DryRun({"n3"}), "the database stops: 3 of 6 remain");
  AddSqlVolume();
  EXPECT_EQ(DryRun({"n3"}),
            "the database stops; on other volumes, writes stop, reads continue: 3 of 6 "
            "remain");
  Kill({"n3"});
  EXPECT_THAT(Headline(), HasSubstr("The database has stopped"));
  EXPECT_THAT(Status(), HasSubstr("the database is down until the write quorum returns"));
  EXPECT_THAT(Headline("main"), HasSubstr("Writes have stopped"));
}

TEST_F(ClientViewTest, AServerWithoutALeaseStillReads) {
  server().leased = false;
  Kill({"n5", "n6"});
  EXPECT_EQ(Headline(), "If one more node fails, writes stop.");
  EXPECT_EQ(Page()["tolerance"]["losses"][0]["reads"], "continue");
  EXPECT_EQ(DryRun({"n3"}), "writes stop, reads continue: 3 of 6 remain");
}

TEST_F(ClientViewTest, LosingTheServersZoneIsAFailover) {
  AddSqlVolume();
  for (const char* volume : {"shop", "main"}) {
    EXPECT_THAT(Headline(volume), HasSubstr("losing zone a causes a failover to zone b"));
    EXPECT_EQ(Page(volume)["volume"]["zone"], "a");
    EXPECT_EQ(Page(volume)["tolerance"]["losses"][2]["writes"], "fail over");
  }
  EXPECT_THAT(Status(), HasSubstr("losing zone a causes a failover to zone b"));
  EXPECT_EQ(DryRun(zone_a_),
            "a failover to zone b disconnects clients; nothing acknowledged is lost");
  EXPECT_THAT(DryRun({"shop"}), HasSubstr("a restart of the database"));
}

TEST_F(ClientViewTest, WithoutItsStandbyTheServerIsHealthyButItsZoneMayNotFail) {
  server().supervisors.pop_back();
  server().problems = {{"its supervisor is down", "it cannot take over now"}};
  server().standby_problems["standby-1"] = server().problems[0];
  const auto rows = Page()["services"];
  EXPECT_EQ(rows[0]["detail"], "zone a");
  EXPECT_EQ(rows[0]["bad"], false);
  EXPECT_EQ(rows[1]["kind"], "standby");
  EXPECT_EQ(rows[1]["state"], "down");
  EXPECT_EQ(rows[1]["detail"], "zone b; it cannot take over now");
  EXPECT_EQ(Page()["tolerance"]["losses"][2]["reads"], "stop");
  for (const std::string& said : {Headline(), Status()}) {
    EXPECT_THAT(said, HasSubstr("losing zone a stops the database: no standby is ready"));
  }
  EXPECT_THAT(DryRun(zone_a_), HasSubstr("the database stops until"));
}

TEST_F(ClientViewTest, AStandbyThatIsCutOffPromisesNoFailover) {
  const std::string standby = control::ServersIn("b");
  cluster_.faults.links.Set({standby, "n1"}, {.cut = true});
  EXPECT_THAT(Status(), HasSubstr("losing zone a causes a failover to zone b"));
  cluster_.faults.links.Set({"n5", standby}, {.cut = true});
  EXPECT_THAT(Status(), HasSubstr("losing zone a stops the database: a partition"));
  EXPECT_THAT(DryRun(zone_a_), HasSubstr("the database stops until"));
  EXPECT_EQ(Page()["services"][1]["state"], "ready");
  cluster_.faults.links.Set({"n6", standby}, {.cut = true});
  EXPECT_EQ(Page()["services"][1]["state"], "down");
}

TEST_F(ClientViewTest, AHostIsInTheZoneOfItsNodes) {
  cluster_.on_hosts = true;
  server().supervisors = {{"h3", 0, true, "serving"},
                          {"h4", 0, false, "standby", true},
                          {"h1", 0, false, "unfit"},
                          {"h6", 0, false, "standby", true}};
  EXPECT_THAT(Headline(), HasSubstr("losing zone b causes a failover to zone c"));
}

TEST_F(ClientViewTest, AMountThatWritesIsNoServerThatAcceptsClients) {
  server().state = control::ServerState::kStarting;
  EXPECT_EQ(Headline(), "Clients cannot connect: the server is starting.");
  server().state = control::ServerState::kPaused;
  EXPECT_THAT(Headline(), HasSubstr("A connection wakes it"));
  server().state = control::ServerState::kDown;
  server().stopped = true;
  EXPECT_EQ(Headline(), "The server is stopped.");
  Kill({"n1", "n2", "n3"});
  EXPECT_THAT(Headline(), HasSubstr("too few nodes for a write quorum"));
}

TEST_F(ClientViewTest, AVolumeIsGoneOnlyIfEnoughNodesSaySo) {
  EXPECT_EQ(Headline("dev"), "This volume no longer exists.");
  EXPECT_EQ(Page("dev")["volume"]["gone"], true);
  cluster_.silent = {"n1", "n2", "n3", "n4"};
  EXPECT_THAT(Headline("dev"), HasSubstr("start the nodes"));
  EXPECT_EQ(Page("dev")["volume"]["gone"], false);
}

TEST_F(ClientViewTest, ACloneThatWasNeverStartedHasNoOutage) {
  cluster_.volumes.push_back({.name = "dev", .timeline = 3});
  cluster_ = launcher::WithHealth(cluster_);
  const auto tolerance = StateOf(cluster_, {}, "dev", {})["tolerance"];
  EXPECT_EQ(tolerance["text"], "Nothing serves this volume.");
  EXPECT_EQ(tolerance["bad"], false);
}

TEST(RecentCountsTest, FollowAChangeWithinSecondsAndStartAgainWithANewWriter) {
  using Counts = RecentCounts::Counts;
  RecentCounts recent;
  Counts last;
  for (uint64_t second = 0; second <= 65; ++second) {
    const uint64_t early = std::min<uint64_t>(second, 60);
    last = recent.Update(static_cast<int64_t>(second) * 1'000,
                         {{"n2", 10 * (second - early)}, {"n5", 10 * early}});
  }
  EXPECT_EQ(last, (Counts{{"n2", 50}, {"n5", 0}}));
  EXPECT_EQ(recent.Update(66'000, {{"n2", 70}}), (Counts{{"n2", 0}, {"n5", 0}}));
  EXPECT_EQ(recent.Update(67'000, {{"n2", 75}})["n2"], 5U);
}

}  // namespace
}  // namespace hexad::console
