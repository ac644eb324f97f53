#include "control/status/node_answers.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "control/jobs/job_registers.h"
#include "control/node_clocks.h"
#include "control/status/described_calls.h"
#include "process/status_macros.h"
#include "proto/repair_codec.h"

namespace hexad::control {
namespace {

constexpr process::Millis kDescriptionsKept{900};
constexpr process::Millis kNamesKept{5'000};

// Did the same nodes answer, and does each timeline on them have a name, and each name a timeline?
bool NamesFit(const AdminClient::Names& names, const AdminClient::Descriptions& said) {
  std::set<uint64_t> held;
  for (size_t i = 0; i < said.size(); ++i) {
    if (said[i].ok() && !said[i]->abstains() && !names.answered[i]) return false;
    if (!said[i].ok()) continue;
    for (const v1::SegmentDescription& segment : said[i]->segments()) {
      if (!segment.dropped()) held.insert(segment.timeline());
    }
  }
  std::set<uint64_t> named;
  for (const auto& [name, value] : names.values) named.insert(value.timeline());
  return held == named;
}

std::map<NodeId, quorum::DiskReport> ReportsOf(const Supervisor* supervisor,
                                               const std::vector<NodePicture>& nodes,
                                               NodeAnswers& answers) {
  std::map<NodeId, quorum::DiskReport> reports;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!answers.said[i].ok()) continue;
    if (supervisor != nullptr && supervisor->HasDeletedStore(nodes[i].id)) {
      answers.deleted.insert(nodes[i].id);
    } else if (auto report = proto::FromWire(*answers.said[i]); report.ok()) {
      reports[NodeId(nodes[i].id)] = *std::move(report);
    } else {
      answers.errors.push_back(absl::StrCat("the report of ", nodes[i].id,
                                            " cannot be read: ", report.status().message()));
    }
  }
  return reports;
}

JobsPicture ListJobs(const std::shared_ptr<DescribedCalls>& calls,
                     const AdminClient::Descriptions& said) {
  if (std::ranges::none_of(said, [](const auto& node) { return node.ok(); })) return {};
  auto jobs = JobRegisters(calls).List();
  if (!jobs.ok()) return {.error = std::string(jobs.status().message())};
  std::erase_if(*jobs, [](const JobStatus& job) { return absl::IsNotFound(job.spec.status()); });
  return {.all = *std::move(jobs), .read_at = calls->WallClock()};
}

absl::Status SurveyHealth(const Cluster& cluster, const std::vector<NodePicture>& nodes,
                          NodeAnswers& answers) {
  answers.survey = {};
  answers.deleted.clear();
  answers.servers.clear();
  answers.servers_error.clear();
  answers.jobs = {};
  answers.errors.clear();
  const ClusterSpec& spec = cluster.spec();
  if (!spec.formed) return absl::OkStatus();
  auto reports = ReportsOf(cluster.supervisor(), nodes, answers);
  std::map<NodeId, AzId> all;
  std::vector<std::string> responding;
  for (const NodePicture& node : nodes) {
    all[NodeId(node.id)] = AzId(node.az);
    if (reports.contains(NodeId(node.id))) responding.push_back(node.id);
  }
  if (answers.channels == nullptr || answers.connected != responding) {
    auto reached = spec.topology.nodes;
    std::erase_if(reached, [&](const auto& node) { return !reports.contains(node.id); });
    ASSIGN_OR_RETURN(auto channels, cluster.ToNodes(std::move(reached)));
    answers.channels = std::move(channels);
    answers.channels->id = spec.id;
    answers.channels->directory->SetCluster(answers.channels->id);
    answers.channels->roster = spec.roster;
    answers.connected = std::move(responding);
  }
  compute::RepairOptions options;
  if (spec.repair_after_ms != 0) options.repair_after = Duration::Millis(spec.repair_after_ms);
  std::vector<int64_t> clocks;
  for (const auto& said : answers.said) {
    if (said.ok() && cluster.supervisor() == nullptr) {
      clocks.push_back(said->clock_us());
    }
  }
  const auto calls = std::make_shared<DescribedCalls>(
      answers.channels, std::move(all), std::move(reports), MedianOf(std::move(clocks)));
  answers.survey = compute::Repairer(calls, options).Look();
  answers.jobs = ListJobs(calls, answers.said);
  if (cluster.supervisor() != nullptr) return absl::OkStatus();  // it has copies of the registers
  auto servers = ListServerSpecs(calls, Duration::Seconds(2));
  if (servers.ok()) {
    answers.servers = *std::move(servers);
  } else {
    answers.servers_error = std::string(servers.status().message());
  }
  return absl::OkStatus();
}

}  // namespace

void NodeAnswers::Update(const Cluster& cluster, const std::vector<NodePicture>& nodes,
                         process::Millis patience) {
  const auto now = std::chrono::steady_clock::now();
  const Supervisor* supervisor = cluster.supervisor();
  std::vector<std::pair<uint64_t, NodeState>> running;
  std::vector<bool> asked;
  for (const NodePicture& node : nodes) {
    running.emplace_back(supervisor == nullptr ? 0 : supervisor->InstanceOf(node.id), node.state);
    asked.push_back(node.state == NodeState::kSilent);
  }
  const bool same_processes = std::exchange(processes, running) == running;
  if (same_processes && now - described_at < kDescriptionsKept) return;
  said = cluster.client().DescribeNodes(asked, true, patience);
  described_at = now;
  if (!same_processes || now - named_at >= kNamesKept || !NamesFit(names, said)) {
    // A node that did not answer once is not waited for again.
    for (size_t i = 0; i < said.size(); ++i) asked[i] = said[i].ok();
    names = cluster.client().ListNames(cluster.spec().id.value(), asked, patience);
    named_at = now;
  }
  if (!same_processes) channels.reset();
  if (const absl::Status status = SurveyHealth(cluster, nodes, *this); !status.ok()) {
    errors.push_back(absl::StrCat("health was not checked: ", status.message()));
  }
}

}  // namespace hexad::control
