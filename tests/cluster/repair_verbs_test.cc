// hexad wipe, replace, hold and node as a user types them: what they refuse, and that a repair ends
// without a compute, after Ctrl-C, and through the relay of a test cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "control/repair/repairs.h"
#include "launcher/faults.h"
#include "process/read_file.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

class RepairVerbs : public testing::Test {
 protected:
  using Words = std::vector<std::string>;

  static launcher::ClusterRequest WithRelay() {
    launcher::ClusterRequest request;
    request.faults = true;
    return request;
  }
  std::string Do(const Words& words) {
    const Outcome outcome = cluster_.Run(words);
    EXPECT_EQ(outcome.exit_code, 0) << absl::StrJoin(words, " ") << ": " << outcome.Said();
    return outcome.out;
  }
  compute::RepairState Look() {
    EXPECT_TRUE(cluster_.launcher().Lock().ok()) << "it reads the record again";
    auto repairs = control::Repairs::Connect(cluster_.launcher().cluster());
    EXPECT_TRUE(repairs.ok()) << repairs.status();
    compute::RepairState now;
    if (!repairs.ok()) return now;
    const auto is_missing = [&](const launcher::NodeRecord& node) {
      const bool listed = Read("topology.toml").find('"' + node.id + '"') != std::string::npos;
      return listed && !now.view.reports.contains(NodeId(node.id)) &&
             cluster_.launcher().StateOf(node.id) == launcher::ProcessState::kUp;
    };
    const absl::Status complete =
        process::WaitUntil({"a survey without a timeout", process::Millis(60'000), ""}, [&] {
          now = repairs->repairer().Look();
          return now.view.orders.has_value() &&
                 std::ranges::none_of(cluster_.launcher().record().nodes, is_missing);
        });
    EXPECT_TRUE(complete.ok()) << complete;
    return now;
  }
  size_t PgsOn(const std::string& node) {
    return std::ranges::count_if(Look().health.pgs, [&](const compute::PgHealth& pg) {
      return pg.membership.IndexOf(NodeId(node)).has_value();
    });
  }
  std::string Read(const std::string& file) {
    return process::ReadFile(cluster_.folder().cluster() + "/" + file).value_or("");
  }
  // Everything that a verb could change: files, disks, memberships and orders.
  std::string Everything() {
    const compute::RepairState now = Look();
    std::string all = Read("cluster.json") + Read("topology.toml");
    for (const auto& [id, node] : now.health.nodes) {
      absl::StrAppend(&all, id.value(), " ", node.disk.value(), " ", node.order.drained, " ",
                      node.order.replaced.value(), " ", node.order.held_until.value(), "\n");
    }
    for (const compute::PgHealth& pg : now.health.pgs) {
      absl::StrAppend(&all, pg.membership.epoch.value(), " ");
    }
    return all;
  }
  void ExpectEnds(int exit_code, const Words& words, const std::string& reason) {
    SCOPED_TRACE(absl::StrJoin(words, " "));
    const std::string before = Everything();
    const Outcome outcome = cluster_.Run(words);
    EXPECT_EQ(outcome.exit_code, exit_code) << outcome.Said();
    EXPECT_THAT(outcome.out + outcome.err, testing::HasSubstr(reason));
    EXPECT_EQ(Everything(), before);
  }
  void ExpectRefused(const Words& words, const std::string& reason) {
    ExpectEnds(3, words, reason);
  }

  ScratchCluster cluster_{WithRelay()};
};

TEST_F(RepairVerbs, BadInputIsRefusedWithTheReasonAndChangesNothing) {
  ExpectRefused({"node", "drain", "n1"}, "AZ a has no other node");
  ExpectRefused({"replace", "n1", "--force"}, "hexad wipe n1");
  ExpectRefused({"node", "add", "n3", "--az", "a"}, "in use");
  ExpectRefused({"node", "add", "compute", "--az", "a"}, "in use");
  ExpectRefused({"node", "add", "n7", "--az", "x"}, "no AZ 'x'");
  ExpectEnds(2, {"node", "add", "../n7", "--az", "a"}, "cannot be called");
  ExpectEnds(2, {"replace", "n9"}, "no node 'n9'");
  ExpectEnds(2, {"hold", "n1", "--for", "25h"}, "the limit is 24h");
  ExpectEnds(1, {"replace", "n1", "--cancel"}, "nothing to cancel");
  ExpectEnds(0, {"node", "add", "n7", "--az", "c", "--dry-run"}, "would add n7");
  ExpectEnds(0, {"wipe", "n1", "--dry-run"}, "of 1 PG, about");

  Do({"node", "add", "n7", "--az", "c"});
  ExpectRefused({"replace", "n6"}, "n6 is healthy");
  ExpectRefused({"replace", "n1", "--by", "n7", "--force"}, "must stay in AZ a");
  ExpectRefused({"replace", "n6", "--by", "n5", "--force"}, "n5 already has a copy");
  ExpectRefused({"node", "remove", "n6"}, "n6 holds segments");
  ExpectEnds(0, {"replace", "n6", "--dry-run"}, "n7 copies");

  const std::string file = cluster_.launcher().dir().topology_file();
  const std::string right = Read("topology.toml");
  for (const auto& [wrong, reason] : std::map<std::string, std::string>{
           {absl::StrReplaceAll(right, {{"\"n2\"\naz = \"a\"", "\"n2\"\naz = \"b\""}}),
            "it has n2 in AZ b"},
           {absl::StrReplaceAll(right, {{"\"n4\"", "\"n44\""}}), "it lacks n4"}}) {
    const Outcome given = cluster_.Run({"up", "--topology", cluster_.folder().Write("t", wrong)});
    EXPECT_EQ(given.exit_code, 3) << given.Said();
    std::ofstream(file) << wrong;
    ExpectRefused({"up"}, reason);
    ExpectRefused({"wipe", "n1"}, reason);
    std::ofstream(file) << right;
  }

  Do({"kill", "az:a"});
  ExpectRefused({"wipe", "n3"}, "3 of 6 copies up and healthy");
  Do({"kill", "n3", "--force"});
  ExpectRefused({"wipe", "n3"}, "3 voters up");
  ExpectRefused({"replace", "n6", "--force"}, "has no quorum");
}

TEST_F(RepairVerbs, NodesComeAndGoWithoutACompute) {
  Do({"sql", "create table t(id int); insert into t values (4711)"});
  Do({"node", "add", "n7", "--az", "c"});
  Do({"node", "drain", "n6"});
  EXPECT_EQ(PgsOn("n6"), 0u);
  Do({"sql", "insert into t values (4712)"});  // the compute has found n7 through the relay
  EXPECT_EQ(cluster_.Run({"verify", "main", "--json"}).Json().value("segments", 0), 6);
  ExpectRefused({"node", "remove", "n7"}, "n7 holds segments");
  ExpectRefused({"node", "drain", "n7"}, "AZ c has no other node");

  Do({"kill", "compute"});
  Do({"node", "drain", "n6", "--cancel"});
  Do({"node", "drain", "n7"});
  Do({"node", "remove", "n7"});
  EXPECT_THAT(Read("topology.toml"), testing::Not(testing::HasSubstr("n7")));
  EXPECT_TRUE(Look().view.orders.value_or(compute::NodeOrders{{NodeId("unread"), {}}}).empty());

  Do({"hold", "n1", "--for", "1h"});
  EXPECT_GT(Look().health.nodes.at(NodeId("n1")).held, Duration::Seconds(3'500));
  Do({"hold", "n1", "--cancel"});
  EXPECT_EQ(Look().health.nodes.at(NodeId("n1")).held, Duration());

  EXPECT_THAT(Do({"wipe", "n2", "--no-wait"}), testing::HasSubstr("resumes after hexad up"));
  EXPECT_FALSE(Look().AllIsWell());
  Do({"up", "--nodes", "6", "--repair-after", "90s", "--fill-rate", "7"});
  cluster_.AwaitWhole();
  EXPECT_THAT(Do({"sql", "select sum(id) from t"}), testing::HasSubstr("9423"));
  Do({"restart", "n1"});
  const launcher::ClusterDir& dir = cluster_.launcher().dir();
  EXPECT_THAT(absl::StrJoin(launcher::ArgumentsOf(dir.Remembered("n1")->pid), " "),
              testing::HasSubstr("--fill-rate 7"));
  EXPECT_THAT(absl::StrJoin(launcher::ArgumentsOf(dir.Remembered("compute")->pid), " "),
              testing::HasSubstr("--repair-after 90"));
}

TEST_F(RepairVerbs, AnInterruptedWipeGoesOnAndAStoppedStoreIsReplacedByUp) {
  Do({"node", "add", "n7", "--az", "c"});
  const std::string log = cluster_.folder().root() + "/wipe.log";
  const auto await = [](const std::string& what, const std::function<bool()>& done) {
    return process::WaitUntil({what, process::Millis(60'000), ""},
                              [&]() -> absl::StatusOr<bool> { return done(); });
  };
  const auto said = [&] { return process::ReadFile(log).value_or(""); };
  Do({"sql", "create table copied(id int)"});
  Do({"cut", "n1"});  // so that its repair lasts until the heal
  {
    const BackgroundHexad wipe({"wipe", "n1", "--dir", cluster_.folder().cluster()}, log);
    ASSERT_TRUE(
        await("the copy", [&] { return said().find("peers copy") != std::string::npos; }).ok())
        << said();
    wipe.Signal(SIGINT);
    ASSERT_TRUE(await("its end", [&] { return !wipe.running(); }).ok());
  }
  EXPECT_THAT(said(), testing::HasSubstr("interrupted; the repair continues in the background"));
  Do({"heal"});
  cluster_.AwaitWhole();

  for (const char* node : {"n2", "n6"}) {
    auto disk = launcher::FaultsOfProcess(cluster_.launcher().dir(), node);
    ASSERT_TRUE(disk.ok()) << disk.status();
    (*disk)->sync_error = EIO;
  }
  Do({"sql", "create table t(id int)"});
  ASSERT_TRUE(await("both to stop", [&] {
                return cluster_.launcher().StateOf("n2") == launcher::ProcessState::kDown &&
                       cluster_.launcher().StateOf("n6") == launcher::ProcessState::kDown;
              }).ok());
  ASSERT_TRUE(launcher::HealFaults(cluster_.launcher()).ok());  // `heal` would also start them
  const std::string up = Do({"up"});
  EXPECT_THAT(up, testing::HasSubstr("n6's store has failed permanently, and other nodes take"));
  EXPECT_THAT(up, testing::HasSubstr("no node can take the segments of n2"));
  EXPECT_THAT(up, testing::HasSubstr("hexad wipe n2"));
  EXPECT_TRUE(await("n7 to have the place", [&] { return PgsOn("n6") == 0; }).ok());
}

}  // namespace
}  // namespace hexad::cluster_test
