// `up` after something has happened to the machine: whatever can be started is, the rest is told.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "tests/cluster/port_holder.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr int kFailed = 1;

class PartialStart : public testing::Test {
 protected:
  PartialStart() {
    EXPECT_EQ(Run({"sql", "create table t(a int); insert into t values (41)"}).exit_code, 0);
    EXPECT_EQ(Run({"down"}).exit_code, 0);
  }
  Outcome Run(const std::vector<std::string>& arguments) const { return cluster_.Run(arguments); }
  void Break(const std::string& node) const {
    cluster_.folder().Write("cluster/data/" + node + "/CURRENT", "broken\n");
  }
  static int PortOf(const std::string& address) {
    return launcher::ParseAddress(address).value_or(launcher::HostPort()).port;
  }

  ScratchCluster cluster_;
};

TEST_F(PartialStart, ABadNodeCostsOneCopy) {
  Break("n1");
  for (int i = 0; i < 2; ++i) {  // the second finds the others running
    const Outcome up = Run({"up"});
    EXPECT_EQ(up.exit_code, 0) << up.Said();
    EXPECT_THAT(up.err, AllOf(HasSubstr("n1 exited during startup"), HasSubstr("CURRENT")));
  }
  EXPECT_EQ(Run({"sql", "insert into t values (1)"}).exit_code, 0);
  EXPECT_THAT(Run({"sql", "select a from t"}).out, HasSubstr("41"));
  EXPECT_EQ(Run({"doctor"}).exit_code, kFailed);
}

TEST_F(PartialStart, WithoutAQuorumItSaysSoAndKeepsWhatRuns) {
  for (const char* node : {"n1", "n2", "n3", "n4"}) Break(node);
  const Outcome up = Run({"up"});
  EXPECT_EQ(up.exit_code, kFailed) << up.Said();
  EXPECT_THAT(up.err, HasSubstr("volume main is not open"));
  EXPECT_LT(up.seconds, 30);
  EXPECT_EQ(cluster_.Look().UpNodes().size(), 2u);
}

TEST_F(PartialStart, PortsThatOthersHaveTakenAreLeft) {
  const launcher::ClusterRecord& record = cluster_.launcher().record();
  const PortHolder of_node(PortOf(record.nodes[2].address));
  const PortHolder of_sql(PortOf(record.compute_sql));
  ASSERT_TRUE(of_node.held() && of_sql.held());
  const Outcome up = Run({"up"});
  EXPECT_EQ(up.exit_code, 0) << up.Said();
  EXPECT_THAT(up.out, AllOf(HasSubstr("n3 has port"), HasSubstr("SQL has port")));
  EXPECT_THAT(Run({"sql", "select a from t"}).out, HasSubstr("41"));
  EXPECT_EQ(Run({"doctor"}).exit_code, 0);
}

TEST(FullDisks, AreNoWriteQuorum) {
  launcher::ClusterRequest with_faults;
  with_faults.faults = true;
  ScratchCluster cluster(with_faults);
  const auto ok = [&] {
    return cluster.Run({"status", "--json"}).Json().at("volumes").at(0).at("write_quorum").at("ok");
  };
  EXPECT_EQ(ok(), true);
  for (const char* node : {"n1", "n2", "n3"}) {
    auto block = launcher::FaultsOfProcess(cluster.launcher().dir(), node);
    ASSERT_TRUE(block.ok()) << block.status();
    (*block)->disk_full = 1;
  }
  EXPECT_NE(cluster.Run({"sql", "create table t(a int)"}).exit_code, 0);
  EXPECT_EQ(ok(), false);
  EXPECT_THAT(cluster.Run({"status"}).out, HasSubstr("Write quorum 4/6 LOST"));
  EXPECT_EQ(cluster.Run({"heal"}).exit_code, 0);
}

}  // namespace
}  // namespace hexad::cluster_test
