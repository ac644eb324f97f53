#include "cli/hosts/doctor_hosts.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <set>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/hosts/doctor_servers.h"
#include "launcher/hosts/unreachable.h"
#include "launcher/look.h"
#include "process/messages/explain.h"
#include "proto/tls/credentials.h"

namespace hexad::cli {
namespace {

using control::NodeProbe;
using launcher::ClusterRecord;
using process::Command;

constexpr int64_t kMaxSkewUs = 1'000'000;
constexpr int64_t kRenewWithinS = int64_t{30} * 86'400;
constexpr process::Millis kProbeNodesTimeout{2'000};

std::string HostNameOf(const ClusterRecord& record, size_t node) {
  const launcher::HostRecord* host = record.HostOf(record.nodes[node].id);
  return host == nullptr ? record.nodes[node].id : host->name;
}

std::string RenewBundles() {
  return Command({"init"}) + ", then hexad join on each host with its new bundle";
}

process::Problem SkewProblem(const std::string& machine, int64_t skew_us,
                             process::Severity severity) {
  return {
      absl::StrCat("the clock of ", machine, " is ",
                   Seconds(static_cast<double>(std::abs(skew_us)) / 1e6),
                   skew_us > 0 ? " ahead of" : " behind", " the median of the nodes' clocks"),
      severity == process::Severity::kProblem
          ? "a server there gives its commits wrong times, so a backtrack to a time misses"
          : "relative times such as -10s use the nodes' clocks, but a timestamp from here is off",
      "synchronize it, for example: timedatectl set-ntp true", severity};
}

void DiagnoseSilentProcesses(const launcher::Launcher& launcher, control::ClusterStatus& cluster) {
  launcher::ProcessNames silent;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state == control::NodeState::kSilent) silent.push_back(node.id);
  }
  for (const control::ComputePicture& compute : cluster.computes) {
    if (cluster.formed && compute.state == control::ComputeState::kSilent)
      silent.push_back(compute.record.id);
  }
  const control::Problems causes = launcher::ExplainUnreachable(launcher, silent);
  for (size_t i = 0; i < silent.size(); ++i) cluster.diagnoses[silent[i]] = causes[i];
}

}  // namespace

void CheckClocks(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                 control::Problems& problems) {
  // Each offset is an interval. Only a skew that no delay explains is reported.
  std::vector<int64_t> upper_bounds;
  for (const NodeProbe& probe : probes) {
    if (probe.offset_us) upper_bounds.push_back(*probe.offset_us + probe.round_trip_us);
  }
  const auto low = control::MedianOffsetUs(probes);
  const auto high = control::MedianOf(upper_bounds);
  if (!low || !high) return;
  const auto is_skewed = [&](int64_t from, int64_t to) {
    return from - *high >= kMaxSkewUs || *low - to >= kMaxSkewUs;
  };
  std::set<std::string> reported;
  for (size_t i = 0; i < probes.size(); ++i) {
    const auto offset = probes[i].offset_us;
    if (!offset || !is_skewed(*offset, *offset + probes[i].round_trip_us)) continue;
    if (!reported.insert(HostNameOf(record, i)).second) continue;
    problems.push_back(
        SkewProblem(HostNameOf(record, i), *offset - *low, process::Severity::kProblem));
  }
  if (is_skewed(0, 0))
    problems.push_back(SkewProblem("this machine", -*low, process::Severity::kNote));
}

void CheckClusterFiles(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                       control::Problems& problems) {
  const uint64_t own = topology::HashOfNodes(record.Topology());
  std::set<std::string> stale;
  for (size_t i = 0; i < probes.size(); ++i) {
    const auto& said = probes[i].description;
    if (said.ok() && said->cluster_file_hash() != own) stale.insert(HostNameOf(record, i));
  }
  if (stale.empty()) return;
  problems.push_back(
      {"the cluster file is stale or unreadable on " + absl::StrJoin(stale, ", "),
       "it differs from this directory's, so processes there may not find every node",
       RenewBundles()});
}

void CheckCertificates(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                       int64_t own_expires_s, control::Problems& problems) {
  const int64_t soon = std::time(nullptr) + kRenewWithinS;
  int64_t first = soon;
  std::set<std::string> holders;
  const auto check = [&](const std::string& holder, int64_t expires_s) {
    if (expires_s == 0 || expires_s >= soon) return;
    first = std::min(first, expires_s);
    holders.insert(holder);
  };
  check("the administrator", own_expires_s);
  for (size_t i = 0; i < probes.size(); ++i) {
    const auto& said = probes[i].description;
    if (said.ok()) check(HostNameOf(record, i), said->certificate_expires_s());
  }
  if (holders.empty()) return;
  problems.push_back(
      {absl::StrCat("the certificates of ", absl::StrJoin(holders, ", "), " expire within 30 days"),
       absl::StrCat("from ", proto::tls::FormatUnixSeconds(first), " on, new connections fail"),
       RenewBundles()});
}

control::Problems ExamineHosts(launcher::Launcher& launcher) {
  // One look cannot tell a wake or a pause from a failure.
  const auto may_be_waking = [](const control::VolumePicture& volume) {
    const control::ServerStatus& server = volume.server_status;
    return server.endpoint && server.endpoint->pause_after_ms > 0 && !server.problems.empty();
  };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(8);
  control::ClusterStatus cluster = LookForDoctor(launcher);
  while (std::ranges::any_of(cluster.volumes, may_be_waking) &&
         std::chrono::steady_clock::now() < deadline && !launcher.options().interrupted()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    cluster = LookForDoctor(launcher);
  }
  const control::Cluster handle = launcher.cluster();
  const std::vector<NodeProbe> probes = control::ProbeNodes(handle, kProbeNodesTimeout);
  const proto::tls::Credentials* own = handle.credentials().value_or(nullptr);
  DiagnoseSilentProcesses(launcher, cluster);
  control::Problems problems = control::FindProblems(cluster);
  CheckClocks(launcher.record(), probes, problems);
  CheckDirectoryIsCurrent(launcher.record(), cluster, problems);
  CheckClusterFiles(launcher.record(), probes, problems);
  CheckCertificates(launcher.record(), probes, own == nullptr ? 0 : own->identity().expires_s,
                    problems);
  CheckServerPorts(cluster, problems);
  CheckRunnersHaveFiles(cluster, problems);
  CheckStrays(launcher, problems);
  return problems;
}

}  // namespace hexad::cli
