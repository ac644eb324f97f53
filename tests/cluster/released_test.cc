// A cluster that a released version stored opens whole. The archives in released/ are stopped clusters
// of known contents: SQL tables, a clone, a branch that a backtrack left, and acknowledged MTRs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

// The first row of a statement's answer, as JSON.
std::string Row(const ScratchFolder& folder, const std::string& volume, const std::string& sql) {
  const Outcome asked = folder.Run({"sql", volume, "--json", "-c", sql});
  if (asked.exit_code != 0) return asked.Said();
  return asked.Json().at("results").at(0).at(0).dump();
}

// Returns what `up` printed.
std::string Start(const ScratchFolder& folder, const std::string& archive) {
  const Outcome unpacked = RunProgram({"/bin/tar", "--no-same-owner", "-C", folder.root(), "-xf",
                                       "tests/cluster/released/" + archive});
  EXPECT_EQ(unpacked.exit_code, 0) << unpacked.Said();
  const Outcome up = folder.Run({"up"});
  EXPECT_EQ(up.exit_code, 0) << up.Said();
  return up.out;
}

void ExpectContents(const ScratchFolder& folder, int acknowledged) {
  const std::string orders = "select count(*) as n, sum(id) as s from orders";
  EXPECT_EQ(Row(folder, "main", orders), R"({"n":5000,"s":12502500})");
  EXPECT_EQ(Row(folder, "dev", orders), R"({"n":100,"s":5050})");
  EXPECT_EQ(Row(folder, "main", "select cast(sum(orders) as int) as n from totals"),
            R"({"n":5000})");
  EXPECT_EQ(Row(folder, "main", "pragma integrity_check"), R"({"integrity_check":"ok"})");
  const Outcome verify =
      folder.Run({"verify", "bench", "--ack-log", folder.root() + "/acks", "--json"});
  ASSERT_EQ(verify.exit_code, 0) << verify.Said();
  EXPECT_EQ(verify.Json().at("present"), acknowledged);

  const Outcome added = folder.Run({"sql", "insert into customer (id, name) values (502, 'new')"});
  EXPECT_EQ(added.exit_code, 0) << added.Said();
  EXPECT_EQ(Row(folder, "main", "select count(*) as n from customer"), R"({"n":502})");
}

TEST(Released, AClusterOfFormat2OpensWhole) {
  const ScratchFolder folder;
  EXPECT_THAT(Start(folder, "format-2-5e8ccd4.tar.xz"),
              testing::HasSubstr("at most 12 GiB per node"))
      << "its volumes keep the retention that they were made with";
  ExpectContents(folder, 3136);
  const auto nodes = folder.Run({"upgrade", "--json"}).Json().at("nodes");
  ASSERT_EQ(nodes.size(), 6U);
  for (const auto& node : nodes) {
    EXPECT_EQ(node.at("level"), 3) << "its first start raises it from level 1";
  }
  EXPECT_THAT(folder.Run({"redis", "--replicas", "0..2"}).Said(),
              testing::HasSubstr("upgrade --finish"));
}

// n7 has replaced n6 there, and n6 still has its vote.
TEST(Released, AClusterOfFormat3OpensAndCanRetireItsReplacedFounder) {
  const ScratchFolder folder;
  Start(folder, "format-3-77912a6.tar.xz");
  for (const char* step : {"drain", "remove"}) {
    const Outcome done = folder.Run({"node", step, "n6"});
    ASSERT_EQ(done.exit_code, 0) << done.Said();
  }
  ExpectContents(folder, 200);
}

}  // namespace
}  // namespace hexad::cluster_test
