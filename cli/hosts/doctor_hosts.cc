#include "cli/hosts/doctor_hosts.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <set>
#include <string>
#include <thread>
#include <utility>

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

Finding SkewFinding(const std::string& machine, int64_t skew_us, Severity severity) {
  return {
      severity,
      absl::StrCat("the clock of ", machine, " is ",
                   Seconds(static_cast<double>(std::abs(skew_us)) / 1e6),
                   skew_us > 0 ? " ahead of" : " behind", " the median of the nodes' clocks"),
      severity == Severity::kProblem
          ? "a server there gives its commits wrong times, so a backtrack to a time misses"
          : "relative times such as -10s use the nodes' clocks, but a timestamp from here is off",
      "synchronize it, for example: timedatectl set-ntp true"};
}

void CheckHostedNode(const control::NodePicture& node, Findings& findings) {
  if (node.state == control::NodeState::kUp && node.disk_full) {
    findings.push_back({Severity::kProblem,
                        node.id + " cannot write: its disk is full or rejects writes",
                        "it serves reads, and resumes once a quarter of its reserve is free",
                        "free space or fix the disk; " + Command({"logs", node.id})});
  }
  if (node.state != control::NodeState::kAmnesiac || node.rollback) return;
  if (node.other_cluster == 0) {
    findings.push_back({Severity::kProblem, node.id + " is empty and has not joined the cluster",
                        "it does not count toward any quorum", Command({"up"})});
  } else {
    findings.push_back({Severity::kProblem, node.id + "'s disk belongs to another cluster",
                        "it does not count toward any quorum",
                        "move its data away if you need it, then " + Command({"wipe", node.id})});
  }
}

void CheckHostedProcesses(const launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                          Findings& findings) {
  const bool formed = launcher.record().forming == launcher::Forming::kFormed;
  if (!formed)
    findings.push_back({Severity::kProblem, "the cluster is not formed", "", Command({"up"})});
  launcher::ProcessNames silent;
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state == control::NodeState::kSilent) silent.push_back(node.id);
    CheckHostedNode(node, findings);
  }
  for (const control::ComputePicture& compute : cluster.computes) {
    // A compute exits until the cluster is formed.
    if (formed && compute.role == "silent") silent.push_back(compute.record.id);
  }
  for (process::Problem& story : launcher::ExplainUnreachable(launcher, silent)) {
    findings.push_back(
        {Severity::kProblem, std::move(story.what), std::move(story.why), std::move(story.next)});
  }
}

}  // namespace

void CheckClocks(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                 Findings& findings) {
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
    findings.push_back(SkewFinding(HostNameOf(record, i), *offset - *low, Severity::kProblem));
  }
  if (is_skewed(0, 0)) findings.push_back(SkewFinding("this machine", -*low, Severity::kNote));
}

void CheckClusterFiles(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                       Findings& findings) {
  const uint64_t own = topology::HashOfNodes(record.Topology());
  std::set<std::string> stale;
  for (size_t i = 0; i < probes.size(); ++i) {
    const auto& said = probes[i].description;
    if (said.ok() && said->cluster_file_hash() != own) stale.insert(HostNameOf(record, i));
  }
  if (stale.empty()) return;
  findings.push_back(
      {Severity::kProblem,
       "the cluster file is stale or unreadable on " + absl::StrJoin(stale, ", "),
       "it differs from this directory's, so processes there may not find every node",
       RenewBundles()});
}

void CheckCertificates(const ClusterRecord& record, const std::vector<NodeProbe>& probes,
                       int64_t own_expires_s, Findings& findings) {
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
  findings.push_back(
      {Severity::kProblem,
       absl::StrCat("the certificates of ", absl::StrJoin(holders, ", "), " expire within 30 days"),
       absl::StrCat("from ", proto::tls::FormatUnixSeconds(first), " on, new connections fail"),
       RenewBundles()});
}

Findings ExamineHosts(launcher::Launcher& launcher) {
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
  Findings findings;
  CheckHostedProcesses(launcher, cluster, findings);
  CheckClocks(launcher.record(), probes, findings);
  CheckDirectoryIsCurrent(launcher.record(), cluster, findings);
  CheckClusterFiles(launcher.record(), probes, findings);
  CheckCertificates(launcher.record(), probes, own == nullptr ? 0 : own->identity().expires_s,
                    findings);
  CheckServerPorts(cluster, findings);
  AddServerFindings(cluster, findings);
  CheckRunnersHaveFiles(cluster, findings);
  CheckStrays(launcher, findings);
  CheckStorage(cluster, findings);
  return findings;
}

}  // namespace hexad::cli
