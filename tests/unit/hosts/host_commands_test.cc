// The subcommands in the administrator's directory: which of them run, and what `doctor` concludes.
#include <gmock/gmock.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/hosts/doctor_hosts.h"
#include "cli/hosts/subcommands.h"
#include "cli/past.h"
#include "cli/run.h"
#include "cli/session.h"
#include "launcher/hosts/admin_directory.h"
#include "process/messages/explain.h"
#include "proto/node.grpc.pb.h"

namespace hexad::cli {
namespace {

using control::NodeProbe;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kSecondUs = 1'000'000;

void AddLeaves(const CLI::App& app, const std::string& prefix, std::vector<std::string>& paths) {
  for (const CLI::App* command : app.get_subcommands({})) {
    const std::string path = prefix + command->get_name();
    if (command->get_require_subcommand_min() == 0) paths.push_back(path);
    AddLeaves(*command, path + " ", paths);
  }
}

TEST(HostSubcommands, EveryOneIsClassified) {
  Session session;
  CLI::App app;
  DeclareCommandLine(app, session);
  std::vector<std::string> declared;
  AddLeaves(app, "", declared);
  EXPECT_THAT(ClassifiedSubcommands(), testing::UnorderedElementsAreArray(declared))
      << "decide in cli/hosts/subcommands.cc what it does for a cluster on hosts";
}

class AdminDirectory : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(directory_.data()), nullptr);
    ASSERT_TRUE(launcher::InitDirectory(directory_, {.hosts = "h1,h2,h3"}, false).ok());
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  absl::Status Check(const std::string& line) const {
    Session session;
    CLI::App app;
    DeclareCommandLine(app, session);
    app.parse(line);
    return CheckRunsOnHosts(app, directory_);
  }
  std::string Instead(const std::string& line) const {
    const absl::Status status = Check(line);
    EXPECT_EQ(process::ExitCodeOf(status), process::ExitCode::kRefused) << line;
    return process::ProblemOf(status).next;
  }
  const std::string& directory() const { return directory_; }

 private:
  std::string directory_ = std::filesystem::temp_directory_path() / "hexad-admin-XXXXXX";
};

TEST_F(AdminDirectory, LocalSubcommandsNameTheHostAndTheUnit) {
  EXPECT_EQ(Instead("restart n3"), "ssh root@h2 systemctl restart hexad-node@n3");
  EXPECT_EQ(Instead("logs --follow compute3"), "ssh root@h3 journalctl -u hexad-compute");
  EXPECT_THAT(Instead("kill az:a"), HasSubstr("hexad-node@n1; ssh root@h1 systemctl kill"));
  EXPECT_THAT(Instead("restart shop.1"), HasSubstr("systemctl restart 'hexad-*@shop'"));
  EXPECT_THAT(Instead("logs '$(x)'"), testing::EndsWith("'hexad-*@VOLUME'"));
  EXPECT_THAT(Instead("down --wipe"), HasSubstr("systemctl stop"));
  EXPECT_THAT(Instead("node add n7 --az a"), HasSubstr("init --hosts a=h1,b=h2,c=h3,ZONE=HOST"));
  for (const char* line :
       {"status", "node drain n1", "volume list", "kill bench", "restart shop"}) {
    EXPECT_TRUE(Check(line).ok()) << line;
  }
}

TEST_F(AdminDirectory, AWipeChecksTheOtherZonesAndKeepsTheData) {
  EXPECT_THAT(
      Instead("wipe n3"),
      testing::AllOf(HasSubstr(" n1 n2 n5 n6 | xargs -I NODE hexad status --wait --node NODE"),
                     HasSubstr("&& ssh root@h2 'systemctl stop hexad-node@n3 && mv -T ")));
}

TEST_F(AdminDirectory, OnKubernetesTheCommandsAreThoseOfKubectlAndHelm) {
  ASSERT_TRUE(launcher::InitDirectory(directory(),
                                      {.rename = "h1=my-db-node-1.my-db-node.shop.svc.test"}, false)
                  .ok());
  EXPECT_EQ(Instead("restart n1"), "kubectl -n shop delete pod my-db-node-1");
  EXPECT_THAT(Instead("wipe n1"), HasSubstr("pvc/data-my-db-node-1"));
  EXPECT_THAT(Instead("init"), HasSubstr("helm -n shop upgrade my-db CHART"));
  EXPECT_THAT(Instead("node remove n1"), HasSubstr("six nodes"));
  EXPECT_TRUE(Check("restart postgres").ok());
}

TEST_F(AdminDirectory, AnUnusableCertificateIsReportedFirstAndInitStillRuns) {
  std::filesystem::resize_file(directory() + "/admin/tls.crt", 0);
  const process::Problem story = process::ProblemOf(Check("status"));
  EXPECT_THAT(story.why, HasSubstr("admin/tls.crt"));
  EXPECT_THAT(story.next, HasSubstr("hexad init"));
  EXPECT_TRUE(Check("init").ok());
}

launcher::ClusterRecord ThreeHostRecord() {
  return launcher::PlanHosts({.hosts = "h1,h2,h3"}, nullptr).value().record;
}

std::vector<NodeProbe> HealthyProbes() {
  v1::NodeDescription said;
  said.set_cluster_file_hash(topology::HashOfNodes(ThreeHostRecord().Topology()));
  said.set_certificate_expires_s(std::time(nullptr) + int64_t{31} * 86'400);
  return std::vector<NodeProbe>(6, {said, 0, 1'000});
}

std::vector<std::string> Reported(const std::vector<NodeProbe>& probes, int64_t own_expires_s = 0) {
  control::Problems problems;
  CheckClocks(ThreeHostRecord(), probes, problems);
  CheckClusterFiles(ThreeHostRecord(), probes, problems);
  CheckCertificates(ThreeHostRecord(), probes, own_expires_s, problems);
  std::vector<std::string> lines;
  for (const process::Problem& problem : problems) lines.push_back(problem.what);
  return lines;
}

TEST(HostDoctor, ReportsSkewOncePerHostButNotDelay) {
  std::vector<NodeProbe> probes = HealthyProbes();
  probes[0].offset_us = kSecondUs * 9 / 10;
  probes[1].offset_us = -2 * kSecondUs;
  probes[1].round_trip_us = 2 * kSecondUs;
  EXPECT_THAT(Reported(probes), IsEmpty());
  probes[2].offset_us = probes[3].offset_us = kSecondUs * 11 / 10;
  EXPECT_THAT(Reported(probes), ElementsAre(HasSubstr("of h2 is 1.1 s ahead")));
  probes = HealthyProbes();
  for (NodeProbe& probe : probes) probe.offset_us = 30 * kSecondUs;
  EXPECT_THAT(Reported(probes), ElementsAre(HasSubstr("of this machine is 30 s behind")));
}

TEST(HostDoctor, NamesStaleFilesAndExpiringCertificates) {
  std::vector<NodeProbe> probes = HealthyProbes();
  const int64_t soon = std::time(nullptr) + int64_t{29} * 86'400;
  probes[0] = {absl::UnavailableError("")};
  probes[2].description->set_cluster_file_hash(1);
  probes[5].description->set_certificate_expires_s(soon);
  EXPECT_THAT(Reported(probes, soon), ElementsAre(testing::EndsWith("unreadable on h2"),
                                                  HasSubstr("of h3, the administrator expire")));
}

class SkewedNode final : public v1::NodeService::Service {
 public:
  explicit SkewedNode(int64_t skew_us) : skew_us_(skew_us) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
  }

  grpc::Status Describe(grpc::ServerContext* /*context*/, const v1::DescribeRequest* /*request*/,
                        v1::NodeDescription* response) override {
    response->set_clock_us(NowMicros() + skew_us_);
    return grpc::Status::OK;
  }
  std::string address() const { return absl::StrCat("127.0.0.1:", port_); }

 private:
  const int64_t skew_us_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST(NodeClocks, TheOffsetIsTheMedianOfTheNodes) {
  constexpr int64_t kHourUs = 3'600 * kSecondUs;
  std::vector<std::unique_ptr<SkewedNode>> nodes;
  control::ClusterSpec spec;
  for (const int64_t hours : {-9, 1, 1, 1, 1, 30}) {
    nodes.push_back(std::make_unique<SkewedNode>(hours * kHourUs));
    spec.topology.nodes.push_back(
        {NodeId(absl::StrCat("n", nodes.size())), AzId("a"), nodes.back()->address()});
  }
  const int64_t began_us = NowMicros();
  const int64_t offset_us = control::ClockOffsetUs(control::Connections(spec)).value();
  EXPECT_LE(offset_us, kHourUs);
  EXPECT_GE(offset_us, kHourUs - (NowMicros() - began_us));
}

}  // namespace
}  // namespace hexad::cli
