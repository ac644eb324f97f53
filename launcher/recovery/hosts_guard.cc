#include "launcher/recovery/hosts_guard.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/admin_client.h"
#include "control/callers.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/reports/manager_report.h"

namespace hexad::launcher {
namespace {

// Without a quorum, no register can tell them.
std::string StopWritersCommand(const Deployment& deployment) {
  if (const auto pod = deployment.FirstPod())
    return pod->HelmUpgrade("--set recovery=true") + ", which takes up to two minutes";
  std::string units = "hexad-compute hexad-runner hexad-clones";
  for (const HostedServer& server : deployment.servers)
    absl::StrAppend(&units, " hexad-server@", server.volume);
  return absl::StrCat("on each host: systemctl disable --now ", units,
                      " && systemctl stop 'hexad-clone@*'");
}

}  // namespace

absl::Status CheckHostWritersStopped(const LocalCluster& local) {
  constexpr process::Millis kTimeout{2'000};
  constexpr uint64_t kStoppedAfterMs = 3'000;  // a standby calls more often
  const control::Cluster cluster = local.cluster();
  std::set<std::string> running;
  for (const HostRecord& host : local.record().deployment.hosts) {
    if (cluster.client().RoleOf(host.Compute().id, kTimeout).ok()) {
      running.insert("the compute on " + host.name);
    }
  }
  ASSIGN_OR_RETURN(const auto callers, control::ListCallers(cluster, kTimeout));
  for (const proto::Caller& caller : callers) {
    const bool may_write = !caller.volume.empty() || caller.kind == servers::kManagerCaller;
    if (caller.connected || (may_write && caller.idle_ms < kStoppedAfterMs)) {
      running.insert(absl::StrCat("a ", caller.kind, " on ", caller.host));
    }
  }
  if (running.empty()) return absl::OkStatus();
  return process::Refused({"writers must be stopped during a recovery",
                           "still running: " + absl::StrJoin(running, ", "),
                           StopWritersCommand(local.record().deployment) +
                               "; also stop any other server or mount, then wait 3 s"});
}

absl::Status CheckHostNodesRun(const control::Plan& plan) {
  std::vector<std::string> lost;
  for (const control::PlannedNode& node : plan.nodes) {
    if (node.state == control::DiskState::kLost) lost.push_back(node.node.value());
  }
  if (lost.empty()) return absl::OkStatus();
  return process::Refused(
      {"every node must run during a recovery on hosts",
       absl::StrCat("no usable disk responds for ", absl::StrJoin(lost, ", ")),
       absl::StrCat("start them, with empty directories if their data is lost; to replace "
                    "a host, see ",
                    process::Command({"init", "--help"}))});
}

}  // namespace hexad::launcher
