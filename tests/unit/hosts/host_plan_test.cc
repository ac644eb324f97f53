// What `hexad init` and `hexad up` decide for a cluster on hosts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "launcher/hosts/form_hosts.h"
#include "launcher/hosts/host_list.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/record_json.h"
#include "process/messages/explain.h"
#include "proto/node_codec.h"

namespace hexad::launcher {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

ClusterRecord Planned(const InitRequest& request, const ClusterRecord* before = nullptr) {
  return PlanHosts(request, before).value().record;
}

ClusterRecord ThreeHosts() { return Planned({.hosts = "h1,h2,h3", .serve = {"postgres"}}); }

std::vector<std::string> Layout(const ClusterRecord& record) {
  std::vector<std::string> nodes;
  nodes.reserve(record.nodes.size());
  for (const NodeRecord& node : record.nodes) {
    nodes.push_back(absl::StrCat(node.id, " ", node.az, " ", node.address));
  }
  return nodes;
}

void ExpectError(const absl::Status& status, process::ExitCode code, const std::string& text) {
  EXPECT_EQ(process::ExitCodeOf(status), code) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr(text));
}

TEST(HostList, AcceptsNamesAndAddresses) {
  const auto hosts = ParseHostList("DB-1.example.com,b=10.0.0.2,[fd00:0::3],c=FD00::4");
  ASSERT_TRUE(hosts.ok()) << hosts.status();
  EXPECT_EQ(FormatHostList(*hosts), "=DB-1.example.com,b=10.0.0.2,=fd00::3,c=fd00::4");
  EXPECT_EQ((*hosts)[2].Address(7401), "[fd00::3]:7401");
}

TEST(HostList, RejectsWhatAShellOrAUnitFileWouldInterpret) {
  for (const std::string& host : std::vector<std::string>{"",
                                                          "h;ls",
                                                          "$(ls)",
                                                          "`ls`",
                                                          "h\vh",
                                                          "h\fx",
                                                          "h: x",
                                                          "{h}",
                                                          "*h",
                                                          "#h",
                                                          "h%i",
                                                          "'h'",
                                                          "-oProxyCommand",
                                                          "../h",
                                                          "h/1",
                                                          "h_1",
                                                          "h.",
                                                          "h:7401",
                                                          "root@h",
                                                          "10.0.0.256",
                                                          "1.2.3",
                                                          "fe80::1%eth0",
                                                          "[h]",
                                                          "0.0.0.0",
                                                          "::",
                                                          "unix",
                                                          "h\xc3\xa9",
                                                          std::string("::1\0x", 5),
                                                          std::string(64, 'h')}) {
    ExpectError(ParseHostList("h1,h2," + host + ",").status(), process::ExitCode::kUsage,
                "is not a valid host");
  }
  for (const char* entry : {"=h", "A=h", "a_b=h", "-a=h"}) {
    ExpectError(ParseHostList(entry).status(), process::ExitCode::kUsage, "is not a valid zone");
  }
  ExpectError(ParseHostList("h1,H1").status(), process::ExitCode::kUsage, "twice");
  ExpectError(ParseHostList("fd00::1,[fd00:0::1]").status(), process::ExitCode::kUsage, "twice");
  ExpectError(ParseHostList("h1,localhost").status(), process::ExitCode::kUsage, "loopback");
  ExpectError(ParseHostList(std::string(kMaxHosts + 1, ',')).status(), process::ExitCode::kUsage,
              "limit is 100");
}

TEST(HostPlan, EachZoneGetsTwoFounders) {
  EXPECT_THAT(Layout(ThreeHosts()), ElementsAre("n1 a h1:7401", "n2 a h1:7402", "n3 b h2:7401",
                                                "n4 b h2:7402", "n5 c h3:7401", "n6 c h3:7402"));
  const ClusterRecord mixed = Planned({.hosts = "x=h1,x=h2,x=h3,y=h4,z=h5,z=h6"});
  EXPECT_THAT(Layout(mixed),
              ElementsAre("n1 x h1:7401", "n2 x h2:7401", "n3 y h4:7401", "n4 y h4:7402",
                          "n5 z h5:7401", "n6 z h6:7401", "n7 x h3:7401"));
  EXPECT_EQ(mixed.Roster().size(), 6U);
  for (const char* hosts : {"h1,h2", "h1,h2,h3,h4", "a=h1,b=h2,h3", "a=h1,b=h2,c=h3,d=h4"}) {
    ExpectError(PlanHosts({.hosts = hosts}, nullptr).status(), process::ExitCode::kUsage,
                "three zones");
  }
}

TEST(HostPlan, RepeatingItChangesNothing) {
  const ClusterRecord before = ThreeHosts();
  EXPECT_EQ(EncodeRecord(Planned({}, &before)), EncodeRecord(before));
  EXPECT_EQ(EncodeRecord(Planned({.hosts = "h3,a=H1,h2", .serve = {"postgres"}}, &before)),
            EncodeRecord(before));
}

TEST(HostPlan, AReplacementTakesOverTheNodesAndTheCompute) {
  const ClusterRecord before = ThreeHosts();
  const HostsPlan plan = PlanHosts({.hosts = "h1,h3,h4"}, &before).value();
  EXPECT_EQ(plan.replaced, "h2");
  EXPECT_THAT(plan.added, IsEmpty());
  EXPECT_THAT(Layout(plan.record), ElementsAre("n1 a h1:7401", "n2 a h1:7402", "n3 b h4:7401",
                                               "n4 b h4:7402", "n5 c h3:7401", "n6 c h3:7402"));
  EXPECT_EQ(plan.record.FindCompute("compute2").value_or(ComputeRecord()).address, "h4:7400");
}

TEST(HostPlan, AnAddedHostGetsNodesWithoutVotes) {
  const ClusterRecord before = ThreeHosts();
  ClusterRecord record = Planned({.hosts = "h1,h2,h3,b=h4"}, &before);
  EXPECT_THAT(Layout(record), testing::IsSupersetOf({"n7 b h4:7401", "n8 b h4:7402"}));
  EXPECT_EQ(record.Roster(), before.Roster());
  record = WithoutHostedNode(record, "n3");
  EXPECT_EQ(FormatHostList(record.deployment.hosts), "a=h1,b=h2,c=h3,b=h4");
  record = WithoutHostedNode(record, "n4");
  EXPECT_EQ(FormatHostList(record.deployment.hosts), "a=h1,c=h3,b=h4");
  EXPECT_EQ(record.Roster(), before.Roster());
}

TEST(HostPlan, RefusesChangesThatWouldLoseCopies) {
  const ClusterRecord before = ThreeHosts();
  const auto change = [&](const char* hosts) {
    return PlanHosts({.hosts = hosts}, &before).status();
  };
  ExpectError(change("h1,h2"), process::ExitCode::kRefused, "node drain n5");
  ExpectError(change("h1,h2,a=h4"), process::ExitCode::kRefused, "no new host of zone c");
  ExpectError(change("h1,h4,h5"), process::ExitCode::kRefused, "one can be replaced at a time");
  ExpectError(change("b=h1,h2,h3"), process::ExitCode::kRefused, "cannot move");
  ExpectError(change("h1,h2,h3,h4"), process::ExitCode::kUsage, "a=h4");
  ExpectError(change("h1,h2,h3,d=h4"), process::ExitCode::kUsage, "a, b, c");
  ExpectError(PlanHosts({.insecure = true}, &before).status(), process::ExitCode::kRefused,
              "uses TLS");
  const ClusterRecord local;
  ExpectError(PlanHosts({.hosts = "h1,h2,h3"}, &local).status(), process::ExitCode::kRefused,
              "local");
}

TEST(HostPlan, ServersAccumulateAndGetFreePorts) {
  const ClusterRecord before = ThreeHosts();
  const ClusterRecord record = Planned({.serve = {"postgres:shop", "redis:cache:7000"}}, &before);
  EXPECT_THAT(record.deployment.servers,
              ElementsAre(testing::FieldsAre("postgres", "postgres", 7432, 7410),
                          testing::FieldsAre("shop", "postgres", 7433, 7411),
                          testing::FieldsAre("cache", "redis", 7000, 7412)));
  EXPECT_THAT(Planned({.serve = {"mariadb"}, .no_serve = {"shop"}}, &record).deployment.servers,
              ElementsAre(testing::FieldsAre("postgres", "postgres", 7432, 7410),
                          testing::FieldsAre("cache", "redis", 7000, 7412),
                          testing::FieldsAre("mariadb", "mariadb", 7306, 7411)));
  for (const char* server :
       {"oracle", "redis:", "redis:a b", "redis:main", "redis:n1", "redis:r:80", "redis:r:7401",
        "redis:r:9400", "redis:r:7432", "redis:r:7000:1"}) {
    EXPECT_EQ(process::ExitCodeOf(PlanHosts({.serve = {server}}, &before).status()),
              process::ExitCode::kUsage)
        << server;
  }
  ExpectError(PlanHosts({.serve = {"redis:postgres"}}, &before).status(),
              process::ExitCode::kRefused, "already");
}

TEST(HostPlan, OnlyARecordWithHostsHasTheNewFormat) {
  const ClusterRecord record = ThreeHosts();
  const ClusterRecord read = DecodeRecord(EncodeRecord(record)).value();
  EXPECT_EQ(read.format, 4);
  EXPECT_EQ(read.deployment.id, record.deployment.id);
  EXPECT_EQ(EncodeRecord(read), EncodeRecord(record));
  EXPECT_EQ(DecodeRecord(EncodeRecord(ClusterRecord())).value().format, 3);
}

using Responses = std::vector<absl::StatusOr<v1::NodeDescription>>;

// Node i has incarnation 100 + i.
Responses EmptyNodes(const ClusterRecord& record) {
  Responses nodes;
  for (const NodeRecord& node : record.nodes) {
    v1::NodeDescription said;
    said.set_node(node.id);
    said.set_incarnation(100 + nodes.size());
    nodes.emplace_back(said);
  }
  return nodes;
}

void Form(const ClusterRecord& record, v1::NodeDescription& node) {
  node.set_cluster(record.cluster);
  for (const quorum::RosterNode& seat : record.Roster()) proto::ToWire(seat, node.add_roster());
}

TEST(HostForming, NeedsAllFoundersButNoSpare) {
  const ClusterRecord record = Planned({.hosts = "a=h1,a=h2,a=h3,b=h4,c=h5"});
  Responses nodes = EmptyNodes(record);
  FormingPlan plan = PlanForming(record, nodes, 7).value();
  EXPECT_EQ(plan.record.cluster, 7U);
  EXPECT_THAT(plan.found, ElementsAre(0, 1, 2, 3, 4, 5));
  EXPECT_THAT(plan.join, ElementsAre(6));
  nodes[6] = absl::UnavailableError("");
  EXPECT_THAT(PlanForming(record, nodes, 7).value().join, IsEmpty());
  nodes[2] = absl::UnavailableError("");
  ExpectError(PlanForming(record, nodes, 7).status(), process::ExitCode::kFailed, "without n3");
}

TEST(HostForming, AnInterruptedOneKeepsItsIdAndRoster) {
  const ClusterRecord fresh = ThreeHosts();
  Responses nodes = EmptyNodes(fresh);
  const ClusterRecord begun = PlanForming(fresh, nodes, 7).value().record;
  Form(begun, *nodes[1]);
  nodes[5]->set_incarnation(999);  // its disk was replaced meanwhile
  // The directory either saved the id, or is a copy from before.
  for (const ClusterRecord& record : {begun, fresh}) {
    const FormingPlan plan = PlanForming(record, nodes, 8).value();
    EXPECT_EQ(plan.record.cluster, 7U);
    EXPECT_EQ(plan.record.Roster(), begun.Roster());
    EXPECT_THAT(plan.found, ElementsAre(0, 2, 3, 4));
    EXPECT_THAT(plan.join, ElementsAre(5));
  }
  nodes[0] = nodes[2] = nodes[3] = absl::UnavailableError("");
  ExpectError(PlanForming(begun, nodes, 8).status(), process::ExitCode::kFailed, "only 3 nodes");
}

TEST(HostForming, LeavesForeignNodesAlone) {
  Responses nodes = EmptyNodes(ThreeHosts());
  ClusterRecord record = PlanForming(ThreeHosts(), nodes, 7).value().record;
  nodes[0]->set_node("n3");
  ExpectError(PlanForming(ThreeHosts(), nodes, 7).status(), process::ExitCode::kRefused,
              "n1 leads to n3");
  record.forming = Forming::kFormed;
  nodes[1]->set_cluster(9);
  const FormingPlan plan = PlanForming(record, nodes, 8).value();
  EXPECT_THAT(plan.foreign, ElementsAre(0, 1));
  EXPECT_THAT(plan.found, ElementsAre(2, 3, 4, 5));

  const ClusterRecord other_zones = Planned({.hosts = "x=h1,y=h2,z=h3"});
  nodes = EmptyNodes(other_zones);
  Form(record, *nodes[0]);
  ExpectError(PlanForming(other_zones, nodes, 8).status(), process::ExitCode::kRefused,
              "other nodes or zones");
}

}  // namespace
}  // namespace hexad::launcher
