// Real processes whose files suffer without being harmed: no data folder is lost by that, and one
// that was refused after a failed write comes back once it was verified.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;

const std::vector<std::string> kWrite = {"bench", "write", "--seconds", "1", "--pages", "128"};

std::vector<std::string> WriteTo(const std::string& acks) {
  std::vector<std::string> arguments = kWrite;
  arguments.insert(arguments.end(), {"--ack-log", acks});
  return arguments;
}

// All six at once, as a broken controller would have it: the volume is gone until somebody reads the
// folders, and then all of it is there.
TEST(RefusedFolder, ComesBackOnceDoctorHasReadAllOfIt) {
  launcher::ClusterRequest request;
  request.faults = true;
  ScratchCluster cluster(request);
  const std::string acks = cluster.folder().root() + "/acks";
  ASSERT_EQ(cluster.Run(WriteTo(acks)).exit_code, 0);
  for (const launcher::NodeRecord& node : cluster.launcher().record().nodes) {
    auto faults = launcher::FaultsOfProcess(cluster.launcher().dir(), node.id);
    ASSERT_TRUE(faults.ok()) << faults.status();
    (*faults)->sync_error = EIO;
  }
  cluster.Run({"sql", "-c", "create table t(a int)"}, 20);
  const absl::Status down = process::WaitUntil(
      {"nodes to stop", process::Millis(60'000), ""},
      [&]() -> absl::StatusOr<bool> { return cluster.Look().UpNodes().size() < 4; });
  ASSERT_TRUE(down.ok()) << down;
  ASSERT_TRUE(launcher::HealFaults(cluster.launcher()).ok());  // `heal` would also start them
  EXPECT_THAT(cluster.Run({"doctor"}).out, AllOf(HasSubstr("refuses to start on unverified data"),
                                                 HasSubstr("hexad doctor --accept n")));
  const Outcome accepted = cluster.Run({"doctor", "--accept", "all"});
  EXPECT_EQ(accepted.exit_code, 0) << accepted.Said();
  EXPECT_THAT(accepted.out, HasSubstr("intact: "));
  const Outcome up = cluster.Run({"up"});
  ASSERT_EQ(up.exit_code, 0) << up.Said();
  EXPECT_GT(cluster.ProveAcknowledged(acks), 0u);
}

TEST(RefusedFolder, IsNoneWhoseParentsWereRenamed) {
  ScratchCluster cluster;
  const std::string acks = cluster.folder().root() + "/acks";
  ASSERT_EQ(cluster.Run(WriteTo(acks)).exit_code, 0);
  const std::string name = cluster.folder().cluster();
  fs::rename(name, name + "-moved");
  fs::create_directory(name);  // somebody else's by now
  const Outcome write = Hexad({"--dir", name + "-moved", "bench", "write", "--seconds", "1"});
  fs::remove_all(name);
  fs::rename(name + "-moved", name);
  ASSERT_EQ(cluster.Run({"down"}).exit_code, 0) << write.Said();
  const Outcome up = cluster.Run({"up"});
  ASSERT_EQ(up.exit_code, 0) << up.Said();
  EXPECT_GT(cluster.ProveAcknowledged(acks), 0u);
}

}  // namespace
}  // namespace hexad::cluster_test
