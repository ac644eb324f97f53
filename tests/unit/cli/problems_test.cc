// `status` and `doctor` agree on whether a cluster is healthy.
#include "control/status/problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <sstream>
#include <string>
#include <vector>

#include "cli/status_view.h"
#include "tests/unit/launcher/picture_health.h"

namespace hexad::control {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

ClusterStatus HealthyCluster() {
  ClusterStatus cluster;
  PgPicture pg;
  for (int i = 0; i < 6; ++i) {
    NodePicture& node = cluster.nodes.emplace_back();
    node.id = "n" + std::to_string(i + 1);
    node.az = "abc"[i / 2];
    node.state = NodeState::kUp;
    pg.membership.members.push_back({NodeId(node.id), AzId(node.az), Incarnation(1)});
    pg.segments.push_back({.node = node.id});
  }
  cluster.volumes.push_back({.name = "main", .timeline = 1, .writer = "compute", .pgs = {pg}});
  cluster.compute = ProcessState::kUp;
  cluster.compute_answers = true;
  return launcher::WithHealth(cluster);
}

std::string PrintedStatus(const ClusterStatus& cluster) {
  std::ostringstream out;
  cli::PrintStatus(cluster, {}, out);
  return out.str();
}

std::string SuggestedCommands(const ClusterStatus& cluster) {
  const std::string status = PrintedStatus(cluster);
  return status.substr(status.find("Try:"));
}

std::vector<std::string> ProblemLines(const ClusterStatus& cluster) {
  std::vector<std::string> lines;
  for (const process::Problem& problem : FindProblems(cluster))
    lines.push_back(NameOf(problem.severity) + (": " + problem.what));
  return lines;
}

struct KindOfProblem {
  std::string line;
  std::function<void(ClusterStatus&)> cause;
};

void ExpectDoctorIsSuggested(const std::vector<KindOfProblem>& kinds) {
  for (const auto& [line, cause] : kinds) {
    SCOPED_TRACE(line);
    ClusterStatus cluster = HealthyCluster();
    cause(cluster);
    EXPECT_THAT(ProblemLines(cluster), testing::Contains(HasSubstr(line)));
    EXPECT_FALSE(IsHealthy(cluster));
    EXPECT_THAT(SuggestedCommands(cluster), HasSubstr(" doctor"));
    EXPECT_THAT(SuggestedCommands(cluster), Not(HasSubstr(" kill")));
  }
}

TEST(ClusterProblems, AHealthyClusterHasNone) {
  EXPECT_THAT(ProblemLines(HealthyCluster()), ElementsAre());
  EXPECT_TRUE(IsHealthy(HealthyCluster()));
  EXPECT_THAT(SuggestedCommands(HealthyCluster()), Not(HasSubstr(" doctor")));
}

TEST(ClusterProblems, StatusSuggestsDoctorForProcesses) {
  const auto node_is = [](NodeState state) {
    return [state](ClusterStatus& c) { c.nodes[0].state = state; };
  };
  ExpectDoctorIsSuggested({
      {"problem: n1 is down", node_is(NodeState::kDown)},
      {"problem: n1 is paused", node_is(NodeState::kPaused)},
      {"problem: n1 does not respond", node_is(NodeState::kSilent)},
      {"problem: n1 is empty", node_is(NodeState::kAmnesiac)},
      {"problem: n1 is quarantined", node_is(NodeState::kQuarantined)},
      {"problem: the address of n1", node_is(NodeState::kMisaddressed)},
      {"problem: n1 cannot write", [](ClusterStatus& c) { c.nodes[0].disk_full = true; }},
      {"problem: compute is down", [](ClusterStatus& c) { c.compute = ProcessState::kDown; }},
      {"problem: compute is paused", [](ClusterStatus& c) { c.compute = ProcessState::kPaused; }},
      {"note: compute does not respond", [](ClusterStatus& c) { c.compute_answers = false; }},
      {"problem: standby-1 is down",
       [](ClusterStatus& c) { c.computes.emplace_back().record.id = "standby-1"; }},
      {"problem: the cluster is not formed",
       [](ClusterStatus& c) {
         c.on_hosts = true;
         c.formed = false;
       }},
  });
}

TEST(ClusterProblems, StatusSuggestsDoctorForStorageAndRepairs) {
  ExpectDoctorIsSuggested({
      {"problem: n1's copy of main is damaged",
       [](ClusterStatus& c) { c.unhealthy.push_back({"n1", "main", 1, CopyState::kDamaged}); }},
      {"problem: n1's disk corrupts", [](ClusterStatus& c) { c.nodes[0].corrupts_writes = true; }},
      {"directory was deleted", [](ClusterStatus& c) { c.nodes[0].directory_deleted = true; }},
      {"problem: disk space is low", [](ClusterStatus& c) { c.nodes[0].space = {40, 100}; }},
      {"complete copy of main", [](ClusterStatus& c) { c.health.vanished = {"main"}; }},
      {"belongs to no volume", [](ClusterStatus& c) { c.health.orphans.emplace_back(); }},
      {"copies were not checked", [](ClusterStatus& c) { c.names_checked = false; }},
      {"servers were not checked", [](ClusterStatus& c) { c.servers_error = "timeout"; }},
      {"note: n1 is rebuilding", [](ClusterStatus& c) { c.nodes[0].filling = FillPicture(); }},
      {"note: n1 cannot vote", [](ClusterStatus& c) { c.nodes[0].abstains = true; }},
      {"note: n1 is held", [](ClusterStatus& c) { c.nodes[0].held_for_ms = 1'000; }},
      {"note: n1 has a slow disk", [](ClusterStatus& c) { c.nodes[0].slow = Slowness(); }},
      {"problem: Repairs wait for a disk",
       [](ClusterStatus& c) { c.waits.push_back({.node = "n1", .what = RepairWait::For::kDisk}); }},
  });
}

TEST(ClusterProblems, StatusSuggestsDoctorForVolumesAndServices) {
  const process::Problem broken{"it is broken", "", "restart it"};
  ExpectDoctorIsSuggested({
      {"problem: volume main cannot write", [](ClusterStatus& c) { c.health.pgs.clear(); }},
      {"problem: volume main is fenced",
       [](ClusterStatus& c) { c.volumes[0].mode = compute::VolumeMode::kFenced; }},
      {"note: volume main is not completely restored",
       [](ClusterStatus& c) { c.volumes[0].role = quorum::VolumeRole::kRestoring; }},
      {"problem: it is broken",
       [&](ClusterStatus& c) { c.volumes[0].server_status.problems = {broken}; }},
      {"note: it is broken",
       [&](ClusterStatus& c) { c.volumes[0].server_status.notes = {broken}; }},
      {"problem: it is broken",
       [&](ClusterStatus& c) { c.volumes[0].replicas.emplace_back().problem = broken; }},
      {"problem: it is broken", [&](ClusterStatus& c) { c.dynamodb_problems = {broken}; }},
      {"note: backups and mirrors", [](ClusterStatus& c) { c.jobs.error = "timeout"; }},
      {"problem: the backup of main cannot run",
       [](ClusterStatus& c) {
         c.jobs.all.push_back({{JobKind::kBackup, "main"}, absl::DataLossError("bad"), {}});
       }},
  });
}

TEST(ClusterProblems, StatusPrintsThoseOfServices) {
  ClusterStatus cluster = HealthyCluster();
  cluster.volumes[0].replicas.emplace_back().problem = {"shop.3 lags", "", "hexad logs shop.3"};
  cluster.dynamodb_problems = {{"it fails", "no route", "hexad up"}};
  EXPECT_THAT(PrintedStatus(cluster), HasSubstr("Problem: shop.3 lags.  Next: hexad logs shop.3\n"
                                                "Problem: it fails: no route.  Next: hexad up\n"));
}

TEST(ClusterProblems, ADiagnosisReplacesWhatTheStateAloneSays) {
  ClusterStatus cluster = HealthyCluster();
  cluster.nodes[0].state = NodeState::kDown;
  cluster.diagnoses["n1"] = {"n1 refuses to start"};
  EXPECT_THAT(ProblemLines(cluster), ElementsAre("problem: n1 refuses to start"));
  for (NodePicture& node : cluster.nodes) node.state = NodeState::kDown;
  EXPECT_THAT(ProblemLines(cluster),
              ElementsAre("problem: n1 refuses to start", "note: the cluster is down"));
}

}  // namespace
}  // namespace hexad::control
