#include "launcher/servers/hosts/registration.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/servers/manager_report.h"
#include "control/servers/server_wait.h"
#include "control/upgrade.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/servers/clones/client_files.h"
#include "launcher/servers/hosts/host_spec.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/options/host_trial.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

using control::ServerSpec;
using servers::ServerReport;

constexpr uint32_t kClonesOnHostsLevel = 3;  // also for replicas
constexpr Duration kListSpecsTimeout = Duration::Seconds(3);

// A new generation then ends their backoff.
bool AreBackingOff(const std::vector<ServerReport>& candidates) {
  return std::ranges::none_of(candidates, &ServerReport::is_active) &&
         std::ranges::any_of(candidates,
                             [](const ServerReport& one) { return !one.failure.what.empty(); });
}

size_t CountManagers(const std::vector<proto::Caller>& callers) {
  std::set<std::string> hosts;
  for (const proto::Caller& caller : callers) {
    if (caller.kind == control::kManagerCaller) hosts.insert(caller.name);
  }
  return hosts.size();
}

// Empty unless the volume is a clone or restore, whose register is written before its first start.
std::string OriginOf(const ServerSpec& spec, const control::ClonePolicy& policy) {
  if (!spec.origin.empty() || spec.port != 0) return spec.origin;
  const auto first =
      std::ranges::find(policy.origins, spec.engine, &control::ClonePolicy::Origin::engine);
  return first == policy.origins.end() ? "" : first->volume;
}

// Returns `before`, with the choice between the clone managers and the volume's own units.
absl::StatusOr<ServerSpec> ChooseCandidates(const Launcher& launcher, compute::Cluster& engine,
                                            SavedServer before,
                                            const std::vector<proto::Caller>& callers) {
  ServerSpec& spec = before.spec;
  const Deployment& deployment = launcher.record().deployment;
  const auto listed = std::ranges::find(deployment.servers, before.volume, &HostedServer::volume);
  const bool is_listed = listed != deployment.servers.end();
  if (is_listed && spec.port == 0 && spec.engine == listed->engine) spec.port = listed->port;
  const bool has_units =
      !std::ranges::all_of(control::CandidatesOf(callers, before.volume), &ServerReport::is_clone);
  if (is_listed && !has_units && spec.clone_id != 0) {
    return process::Refused(
        {"no host has a unit for volume " + before.volume + " yet", "it keeps running as a clone",
         deployment.FirstPod() ? "wait for its pods" : "join each host with its new bundle"});
  }
  spec.origin = is_listed || has_units ? "" : OriginOf(spec, deployment.Clones());
  if (spec.origin.empty()) {
    spec.clone_id = 0;
    spec.mount_port = 0;
  } else if (spec.clone_id != 0 || CountManagers(callers) > 0) {
    RETURN_IF_ERROR(control::RequireLevel(launcher.cluster(), kClonesOnHostsLevel,
                                          "a server on a clone without init --serve"));
    ASSIGN_OR_RETURN(const compute::VolumeEntry entry, engine.Find(before.volume));
    // Its password derives from this, and so survives a reset.
    if (spec.clone_id == 0)
      spec.clone_id = spec.shard.exists() ? spec.shard.group_id : entry.id().value();
  }
  return spec;
}

absl::Status CheckReplicasFit(const Launcher& launcher, int replicas) {
  if (replicas == 0) return absl::OkStatus();
  const size_t hosts = launcher.record().deployment.hosts.size();
  if (static_cast<size_t>(replicas) > hosts) {
    return process::WrongUsage({absl::StrCat(replicas, " replicas do not fit on ", hosts, " hosts"),
                                "each host runs at most one", absl::StrCat("--replicas ", hosts)});
  }
  return control::RequireLevel(launcher.cluster(), kClonesOnHostsLevel, "a replica on hosts");
}

// Concurrent commands may choose the same ports, and at least one of them sees that afterwards.
absl::Status LeaveSharedPorts(const control::Cluster& cluster, const ServerRequest& request,
                              ClonePorts ports, SpecChange& change) {
  constexpr int kAttempts = 10;
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ServerSpec& spec = change.after;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    ASSIGN_OR_RETURN(const auto all, control::ListServerSpecs(nodes, kListSpecsTimeout));
    if (!SharesPort(request.volume, spec, all)) return absl::OkStatus();
    if (!request.port && spec.port != change.before.port) spec.port = 0;
    ports.random = RandomId();
    const absl::Status assigned = AssignHostPorts(request.volume, spec, all, ports);
    if (!assigned.ok()) {
      change.before.generation = spec.generation;
      spec = change.before;
    }
    ASSIGN_OR_RETURN(spec, control::ServerRegister(cluster, request.volume).Advance(spec));
    RETURN_IF_ERROR(assigned);
  }
  return absl::AbortedError("other commands keep taking the ports of volume " + request.volume);
}

}  // namespace

absl::StatusOr<ServerSpec> ReadSpecOrNone(const control::Cluster& cluster,
                                          const std::string& volume) {
  auto spec = control::ServerRegister(cluster, volume).Read();
  return absl::IsNotFound(spec.status()) ? ServerSpec() : spec;
}

absl::StatusOr<ServerSpec> ReadSpecToReplace(const control::Cluster& cluster,
                                             const std::string& volume) {
  auto spec = ReadSpecOrNone(cluster, volume);
  return absl::IsDataLoss(spec.status()) ? ServerSpec() : spec;
}

absl::StatusOr<SpecChange> RegisterServer(Launcher& launcher, const ServerRequest& request) {
  const std::string& volume = request.volume;
  const control::Cluster cluster = launcher.cluster();
  RETURN_IF_ERROR(CheckReplicasFit(launcher, request.endpoint.replicas.value_or(0)));
  RETURN_IF_ERROR(PrepareName(launcher, volume, AwaitsItsClone).status());
  const control::ClonePolicy policy = launcher.record().deployment.Clones();
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const auto callers, control::ListReporters(cluster));
  const std::vector<ServerReport> candidates = control::CandidatesOf(callers, volume);
  ASSIGN_OR_RETURN(ServerSpec before, ReadSpecToReplace(cluster, volume));
  ASSIGN_OR_RETURN(ServerSpec after,
                   ChooseCandidates(launcher, *engine, {volume, before}, callers));
  ASSIGN_OR_RETURN(const auto all, control::ListServerSpecs(nodes, kListSpecsTimeout));
  RETURN_IF_ERROR(RemoveStaleClientFiles(launcher.dir(), all));
  ClonePorts ports{policy.ports, RandomId()};
  ASSIGN_OR_RETURN(ports.retired, control::ReadRetiredPorts(cluster));
  ASSIGN_OR_RETURN(after, PlanServerOnHosts(after, request, all, ports));
  const bool is_clone = after.clone_id != 0;
  if (is_clone) RETURN_IF_ERROR(control::CheckPermitted(policy, volume, after));
  RETURN_IF_ERROR(CheckHostsKnowSettings(after, candidates));
  compute::CreateOptions pages;
  pages.page_size = kServerPageSize;
  RETURN_IF_ERROR(EnsureVolume(launcher, *engine, volume, pages));
  ASSIGN_OR_RETURN(const compute::VolumeEntry entry, engine->Find(volume));
  RETURN_IF_ERROR(BindServer(entry, before, after));

  SpecChange change{before, after, after != before, is_clone ? CountManagers(callers) : 0};
  ASSIGN_OR_RETURN(const bool has_options, TryOptionsOnHosts(cluster, volume, before, after));
  const bool restarts =
      request.restart || AreBackingOff(candidates) || control::IsHeld(before) || !has_options;
  change.after = after;
  if (after == before && !restarts) return change;
  if (!restarts) SkipRestartIfPossible(before, after);
  ASSIGN_OR_RETURN(change.after, control::ServerRegister(cluster, volume).Advance(after));
  if (is_clone) RETURN_IF_ERROR(LeaveSharedPorts(cluster, request, ports, change));
  return change;
}

}  // namespace hexad::launcher
