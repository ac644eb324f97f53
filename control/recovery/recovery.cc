#include "control/recovery/recovery.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/voters.h"
#include "control/recovery/new_cluster.h"
#include "control/recovery/spares.h"
#include "control/recovery/volumes.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

absl::Status StartEmptyDisks(RecoveryHost& host, Plan& plan) {
  std::vector<NodeId> emptied;
  for (PlannedNode& node : plan.nodes) {
    if (node.disk != Incarnation()) continue;
    if (!node.kept_at.has_value()) {
      const auto kept = host.SetDataAside(node.node);
      if (!kept.ok()) {
        host.Say(std::string(kept.status().message()));
        continue;
      }
      node.kept_at = *kept;
      RETURN_IF_ERROR(host.Store(plan));
      if (!kept->empty()) host.Say(absl::StrCat(node.node.value(), "'s data is kept in ", *kept));
    }
    emptied.push_back(node.node);
  }
  return host.Start(emptied);
}

absl::Status CheckVoters(const Plan& plan) {
  std::set<NodeId> present;
  std::vector<std::string> absent;
  for (const PlannedNode& node : plan.nodes) {
    if (!node.vacant) present.insert(node.node);
    if (node.vacant && node.founder)
      absent.push_back(absl::StrCat(node.node.value(), " (AZ ", node.az.value(), ")"));
  }
  const std::vector<quorum::RosterNode> roster = plan.Roster();
  const int needed = compute::RegisterWriteQuorum(compute::RegisterCopies(roster));
  if (compute::FewestAcceptors(roster, present) >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("too few nodes for a quorum: ", absl::StrJoin(absent, ", "), " cannot start"));
}

// A vacant node gets a disk id that no disk has, so that the repairer later replaces it like a lost one.
absl::Status ChooseDisks(RecoveryHost& host, Plan& plan) {
  const Deployment deployment = host.Describe();
  const auto calls = host.Connect(deployment.cluster, deployment.roster);
  const DiskReports reports = ReadReports(*calls, deployment.running);
  Plan next = plan;
  for (PlannedNode& node : next.nodes) {
    if (node.disk != Incarnation()) continue;
    const auto report = reports.find(node.node);
    node.vacant = !node.kept_at.has_value() || report == reports.end();
    node.disk = node.vacant ? Incarnation(calls->Random() | 1) : report->second.incarnation;
  }
  const std::vector<std::string> moves = AssignSpares(reports, next);
  RETURN_IF_ERROR(CheckVoters(next));
  for (const std::string& move : moves) host.Say(move);
  plan = std::move(next);
  return host.Store(plan);
}

// ABORTED if a disk changes between two requests.
absl::StatusOr<Plan> SurveyAndPlan(RecoveryHost& host, const WriterPositions& writers,
                                   const std::optional<Plan>& unfinished) {
  const Deployment deployment = host.Describe();
  DiskReports reports =
      ReadReports(*host.Connect(deployment.cluster, deployment.roster), deployment.running);
  Survey survey{
      .nodes = {}, .roster = deployment.roster, .writers = writers, .expected = deployment.volumes};
  for (const auto& [id, az] : deployment.nodes) {
    SurveyedNode& node = survey.nodes.emplace_back(SurveyedNode{id, az});
    if (!reports.contains(id)) continue;
    const ClusterId cluster = reports.at(id).cluster;
    const bool ours = cluster == ClusterId() || cluster == deployment.cluster ||
                      (unfinished.has_value() && unfinished->Covers(id, cluster));
    if (!ours) continue;
    node.report = std::move(reports.at(id));
    RETURN_IF_ERROR(SurveyDisk(*host.Connect(cluster, deployment.roster), node));
  }
  const auto calls = host.Connect(deployment.cluster, deployment.roster);
  survey.read_records = [&](const Copy& copy, const quorum::PgPath& history, Lsn from) {
    return FetchRecords(*calls, copy, history, from);
  };
  return MakePlan(survey, deployment.cluster, calls->Random(), unfinished);
}

}  // namespace

// Memberships still spread by gossip after a repair or an earlier run has stopped.
absl::StatusOr<Plan> PlanRecovery(RecoveryHost& host, const WriterPositions& writers,
                                  const std::optional<Plan>& unfinished) {
  const Deployment deployment = host.Describe();
  const auto calls = host.Connect(deployment.cluster, deployment.roster);
  const Instant deadline = calls->port().Now() + kNodeTimeout;
  for (;;) {
    auto plan = SurveyAndPlan(host, writers, unfinished);
    if (!absl::IsAborted(plan.status()) || !PauseBeforeRetry(*calls, deadline)) return plan;
  }
}

std::vector<NodeId> NodesInUse(const Plan& plan) {
  std::vector<NodeId> nodes;
  for (const PlannedNode& node : plan.nodes) {
    if (!node.vacant && node.disk != Incarnation()) nodes.push_back(node.node);
  }
  return nodes;
}

absl::Status CheckResumable(RecoveryHost& host, const Plan& plan) {
  for (const auto& [node, az] : host.Describe().nodes) {
    if (plan.FindNode(node) == nullptr) return absl::AbortedError(node.value() + " was added");
  }
  return ReadPlannedDisks(host, plan).status();
}

absl::Status Reconfigure(RecoveryHost& host, Plan& plan) {
  if (std::ranges::count(plan.nodes, Incarnation(), &PlannedNode::disk) > 0) {
    RETURN_IF_ERROR(StartEmptyDisks(host, plan));
    RETURN_IF_ERROR(ChooseDisks(host, plan));
  }
  RETURN_IF_ERROR(FormNewCluster(host, plan));
  host.Say(absl::StrCat("new cluster id ", absl::Hex(plan.to.value(), absl::kZeroPad16)));
  return CutVolumes(host, plan);
}

}  // namespace hexad::control
