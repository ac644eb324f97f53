// Clones and replicas on hosts: the decisions that need no process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "absl/strings/str_cat.h"
#include "servers/listeners.h"
#include "servers/replicas/replica_placement.h"
#include "servers/reports/manager_report.h"
#include "servers/settings/clone_policy.h"

namespace hexad::control {
namespace {

using servers::ServerReport;

TEST(ClonePolicy, ARegisterOnlySelectsFromIt) {
  const servers::ClonePolicy policy{{{"shop", "postgres"}, {"cache", "redis"}}};
  const ServerSpec clone{.engine = "postgres", .port = 7700, .origin = "shop", .clone_id = 5};
  EXPECT_TRUE(servers::CheckPermitted(policy, "pr-17", clone).ok());
  EXPECT_FALSE(servers::CheckPermitted({}, "pr-17", clone).ok());
  for (const char* volume : {"shop", "", "../etc", "a b", "-x", "a*"})
    EXPECT_FALSE(servers::CheckPermitted(policy, volume, clone).ok()) << volume;
  std::vector<ServerSpec> wrong(7, clone);
  wrong[0].engine = "redis";
  wrong[1].engine = "/bin/sh";
  wrong[2].origin = "other";
  wrong[3].port = 22;
  wrong[4].mount_port = -1;
  wrong[5].endpoint.replica_port = 8000;
  wrong[6].clone_id = 0;
  for (const ServerSpec& spec : wrong)
    EXPECT_FALSE(servers::CheckPermitted(policy, "pr-17", spec).ok()) << &spec - wrong.data();
}

TEST(ManagerReport, ListsTheMostClonesAndIgnoresACutEntry) {
  proto::Caller manager{.kind = servers::kManagerCaller, .name = "h1"};
  for (size_t i = 1; i < servers::kMaxServedClones; ++i)
    manager.state += servers::EncodeCloneEntry(absl::StrCat("pr-", i), servers::CloneState::kPaused,
                                               10'000'000 + i);
  manager.state += servers::EncodeCloneEntry("last", servers::CloneState::kNotPermitted, 12);
  ASSERT_LE(manager.state.size(), proto::kMaxCallerStateBytes);
  EXPECT_TRUE(servers::IsPausedEverywhere(servers::CandidatesOf({manager}, "pr-7"), 10'000'007));
  EXPECT_FALSE(servers::IsPausedEverywhere(servers::CandidatesOf({manager}, "pr-7"), 10'000'008));
  EXPECT_THAT(servers::CandidatesOf({manager}, "last").at(0).failure.why,
              testing::HasSubstr("bundle"));
  while (!manager.state.empty()) {
    manager.state.pop_back();
    ASSERT_FALSE(servers::StandInOf(manager, "last").has_value());
  }
}

TEST(ReplicaPlacement, PrefersStandbysAndKeepsWhatRuns) {
  std::vector<ServerReport> hosts;
  for (const char* name : {"a", "b", "c"})
    hosts.push_back({.name = name, .fitness = servers::HostFitness()});
  const auto placed = [&hosts](int replicas) {
    std::string indexes;
    for (const ServerReport& one : hosts)
      absl::StrAppend(&indexes, servers::PlaceReplica(hosts, one.name, replicas));
    return indexes;
  };
  hosts[0].phase = servers::ServerPhase::kServing;
  EXPECT_EQ(placed(1), "010");
  EXPECT_EQ(placed(4), "312");
  hosts[2].replica = servers::CandidateReplica{.index = 1};
  EXPECT_EQ(placed(1), "001");
  EXPECT_EQ(placed(2), "021");
  hosts[1].replica = hosts[2].replica;  // after a partition
  EXPECT_EQ(placed(2), "012");
}

TEST(ReplicaPlacement, AChangeOfTheLoadMovesNoReplica) {
  std::vector<ServerReport> hosts;
  for (const char* name : {"a", "b", "c"})
    hosts.push_back({.name = name, .fitness = servers::HostFitness()});
  const auto placed = [&hosts](int wanted) {
    std::string indexes;
    for (const ServerReport& one : hosts)
      absl::StrAppend(&indexes, servers::PlaceScaledReplica(hosts, one.name, wanted));
    return indexes;
  };
  hosts[0].phase = servers::ServerPhase::kServing;
  hosts[0].replica = servers::CandidateReplica{.index = 1};
  hosts[1].replica = servers::CandidateReplica{.index = 3};  // retired
  EXPECT_EQ(placed(1), "100");
  EXPECT_EQ(placed(2), "102");
  EXPECT_EQ(placed(3), "132");
  ++hosts[0].epoch;  // it has taken over, so its replica restarts anyway
  EXPECT_EQ(placed(1), "001");
}

TEST(Listeners, AClientWaitsWhileTheSocketChangesHands) {
  std::array<int, 2> pair{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair.data()), 0);
  const process::UniqueFd from(pair[0]);
  const process::UniqueFd to(pair[1]);
  servers::Listeners listeners;
  const int port = process::LocalPort(listeners.Open("127.0.0.1:0").value().fd());
  EXPECT_FALSE(listeners.HasWaitingClient());
  ASSERT_TRUE(listeners.Send(from.get(), "db 3").ok());
  listeners = {};
  const auto connect = [port] {
    return process::ConnectTcp(process::LoopbackAddress(port),
                               {.timeout = std::chrono::seconds(60)});
  };
  const process::UniqueFd client = connect();
  ASSERT_TRUE(client.is_open());
  EXPECT_EQ(listeners.Receive(to.get()).value(), "db 3");
  listeners.KeepOnly({port});
  EXPECT_TRUE(listeners.HasWaitingClient());
  listeners.KeepOnly({});
  EXPECT_FALSE(connect().is_open());
}

}  // namespace
}  // namespace hexad::control
