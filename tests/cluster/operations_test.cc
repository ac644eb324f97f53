// What docs/guides/troubleshooting.md says of failures, where no other test tries it: the situation
// is made, the text must name it, and what it advises must help.
#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "process/wait.h"
#include "proto/node.grpc.pb.h"
#include "tests/cluster/port_holder.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

using control::NodePicture;
using testing::AllOf;
using testing::HasSubstr;

constexpr int kFailed = 1;

class Operations : public testing::Test {
 protected:
  void SetUp() override {
    launcher::ClusterRequest request;
    request.faults = true;
    cluster_ = std::make_unique<ScratchCluster>(request);
    cluster_->AwaitWhole();
  }

  Outcome Run(const std::vector<std::string>& arguments) { return cluster_->Run(arguments); }
  // As a command sees it: `up` may have chosen other ports.
  int64_t UpNodes() {
    const nlohmann::json status = Run({"status", "--json"}).Json();
    return std::ranges::count_if(status.at("nodes"),
                                 [](const auto& node) { return node.at("state") == "up"; });
  }
  const launcher::NodeRecord& Node(size_t index) {
    return cluster_->launcher().record().nodes[index];
  }

  std::unique_ptr<ScratchCluster> cluster_;
};

// Nobody tries to write again after the one refused write, so the nodes must ask their disks.
TEST_F(Operations, ADiskThatIsMendedIsSeenWhileNobodyWrites) {
  std::vector<faults::ProcessFaults> disks;
  for (const launcher::NodeRecord& node : cluster_->launcher().record().nodes) {
    auto disk = launcher::FaultsOfProcess(cluster_->launcher().dir(), node.id);
    ASSERT_TRUE(disk.ok()) << disk.status();
    disks.push_back(*std::move(disk));
  }
  for (auto& disk : disks) {
    disk->file_error = EROFS;
    disk->file_operations = faults::kWrite;
  }
  EXPECT_EQ(Run({"volume", "create", "books"}).exit_code, kFailed);
  EXPECT_THAT(Run({"status"}).out, HasSubstr("Write quorum 4/6 LOST"));
  EXPECT_THAT(Run({"doctor"}).out,
              AllOf(HasSubstr("n1 cannot write"), HasSubstr("Read-only file system")));
  for (auto& disk : disks) disk.Heal();
  const Outcome up = Run({"up"});
  EXPECT_EQ(up.exit_code, 0) << up.Said();
  EXPECT_EQ(Run({"volume", "create", "books"}).exit_code, 0);
  const absl::Status seen = process::WaitUntil(
      {"all disks to take writes", process::Millis(60'000), ""}, [&]() -> absl::StatusOr<bool> {
        return std::ranges::none_of(cluster_->Look().nodes, &NodePicture::disk_full);
      });
  EXPECT_TRUE(seen.ok()) << Run({"status"}).out;
}

TEST_F(Operations, WithoutAComputeNobodyWrites) {
  ASSERT_EQ(Run({"kill", "compute", "--force"}).exit_code, 0);
  EXPECT_THAT(Run({"status"}).out, HasSubstr("Write quorum 4/6 without a writer"));
  EXPECT_THAT(Run({"doctor"}).out,
              AllOf(HasSubstr("compute is down"), HasSubstr("restart compute")));
  EXPECT_EQ(Run({"restart", "compute"}).exit_code, 0);
  EXPECT_THAT(Run({"status"}).out, HasSubstr("Write quorum 4/6 ok"));
}

TEST_F(Operations, APortThatTheOthersKnowIsNotChangedWhileTheyRun) {
  const std::string before = Node(2).address;
  ASSERT_EQ(Run({"kill", "n3"}).exit_code, 0);
  const PortHolder holder(launcher::ParseAddress(before)->port);
  ASSERT_TRUE(holder.held());
  const Outcome up = Run({"up"});
  EXPECT_EQ(up.exit_code, 0) << "five are enough: " << up.Said();
  EXPECT_THAT(up.err, AllOf(HasSubstr("of n3 is in use by pid"), HasSubstr("hexad down"),
                            HasSubstr("&& hexad up")));
  ASSERT_EQ(Run({"down"}).exit_code, 0);
  const Outcome alone = Run({"restart", "n3"});
  EXPECT_EQ(alone.exit_code, 1) << alone.Said();
  EXPECT_THAT(alone.err,
              AllOf(HasSubstr("of n3 is in use by pid"), HasSubstr("another one: hexad up")));
  const Outcome again = Run({"up"});
  EXPECT_EQ(again.exit_code, 0) << again.Said();
  EXPECT_THAT(again.out, HasSubstr("n3 has port"));
  EXPECT_EQ(UpNodes(), 6);
}

TEST_F(Operations, ACallerOfAnotherProtocolIsToldBothVersions) {
  grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("hexad/7.0.1 protocol/99");
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  const auto stub = v1::NodeService::NewStub(
      grpc::CreateCustomChannel(Node(0).address, grpc::InsecureChannelCredentials(), arguments));
  grpc::ClientContext context;
  v1::NodeDescription described;
  const grpc::Status refused = stub->Describe(&context, v1::DescribeRequest(), &described);
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(refused.error_message(),
              AllOf(HasSubstr("this node is Hexad"), HasSubstr("the caller is Hexad 7.0.1"),
                    HasSubstr("they do not understand each other")));
}

// gRPC gives up listening when it once has no descriptor for a connection. The node ends itself after
// three looks at its own port, which take up to half a minute.
TEST_F(Operations, ANodeThatAcceptsNobodyEndsAndIsStartedAgain) {
  const pid_t node = cluster_->Look().nodes[3].pid;
  rlimit before{};
  ASSERT_EQ(prlimit(node, RLIMIT_NOFILE, nullptr, &before), 0);
  const rlimit none{.rlim_cur = 3, .rlim_max = before.rlim_max};
  ASSERT_EQ(prlimit(node, RLIMIT_NOFILE, &none, nullptr), 0);
  Run({"status"});  // connects to it
  ASSERT_EQ(prlimit(node, RLIMIT_NOFILE, &before, nullptr), 0);
  const absl::Status ended = process::WaitUntil(
      {"n4 to end", process::Millis(60'000), ""},
      [&]() -> absl::StatusOr<bool> { return cluster_->Look().nodes[3].pid == 0; });
  EXPECT_TRUE(ended.ok()) << ended;
  EXPECT_THAT(Run({"doctor"}).out, AllOf(HasSubstr("n4 exited unexpectedly"),
                                         HasSubstr("accepts no connections any more")));
  EXPECT_EQ(Run({"up"}).exit_code, 0);
  EXPECT_EQ(UpNodes(), 6);
}

}  // namespace
}  // namespace hexad::cluster_test
