#include "launcher/servers/hosts/host_control.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "control/volume_view.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/servers/clones/client_files.h"
#include "launcher/time_travel.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/serve_script.h"
#include "servers/hosts/host_spec.h"
#include "servers/hosts/host_trial.h"
#include "servers/reports/manager_report.h"
#include "servers/reports/server_picture.h"
#include "servers/reports/server_wait.h"
#include "servers/settings/retired_ports.h"

namespace hexad::launcher {
namespace {

using control::ServerSpec;
using servers::ServerReport;

constexpr Duration kListSpecsTimeout = Duration::Seconds(3);

size_t CountManagers(const std::vector<proto::Caller>& callers) {
  std::set<std::string> hosts;
  for (const proto::Caller& caller : callers) {
    if (caller.kind == servers::kManagerCaller) hosts.insert(caller.name);
  }
  return hosts.size();
}

// Empty unless the volume is a clone or restore, whose register is written before its first start.
std::string OriginOf(const ServerSpec& spec, const servers::ClonePolicy& policy) {
  if (!spec.origin.empty() || spec.port != 0) return spec.origin;
  const auto first =
      std::ranges::find(policy.origins, spec.engine, &servers::ClonePolicy::Origin::engine);
  return first == policy.origins.end() ? "" : first->volume;
}

// Returns `before`, with the choice between the clone managers and the volume's own units.
absl::StatusOr<ServerSpec> ChooseCandidates(const Launcher& launcher, compute::Cluster& engine,
                                            servers::SavedServer before,
                                            const std::vector<proto::Caller>& callers) {
  ServerSpec& spec = before.spec;
  const Deployment& deployment = launcher.record().deployment;
  const auto listed = std::ranges::find(deployment.servers, before.volume, &HostedServer::volume);
  const bool is_listed = listed != deployment.servers.end();
  if (is_listed && spec.port == 0 && spec.engine == listed->engine) spec.port = listed->port;
  const bool has_units =
      !std::ranges::all_of(servers::CandidatesOf(callers, before.volume), &ServerReport::is_clone);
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
  return absl::OkStatus();
}

struct UnclaimedMount {
  std::string directory;
  std::string host;
};

// The volume's writing mount, unless a candidate reports that it has the volume.
absl::StatusOr<std::optional<UnclaimedMount>> FindUnclaimedMount(const control::Cluster& cluster,
                                                                 const std::string& volume) {
  constexpr process::Millis kFindMountTimeout{2'000};
  ASSIGN_OR_RETURN(auto callers, control::ListCallers(cluster, kFindMountTimeout));
  const std::vector<ServerReport> candidates = servers::CandidatesOf(callers, volume);
  if (std::ranges::any_of(candidates, &ServerReport::is_active)) return std::nullopt;
  std::erase_if(callers, [&](const proto::Caller& caller) {
    return caller.volume != volume || !caller.connected;
  });
  const auto mounts = control::DescribeMounts(cluster, callers, kFindMountTimeout);
  const control::MountReport* writer = control::WritingMount(mounts, volume);
  if (writer == nullptr) return std::nullopt;
  return UnclaimedMount{writer->description->directory(), writer->caller.host};
}

// A paused candidate reports nothing, while its mount keeps renewing the lease.
absl::Status CheckNoServerMount(const control::Cluster& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto found, FindUnclaimedMount(cluster, volume));
  const std::optional<UnclaimedMount>& mount = found;
  if (!mount || mount->directory != servers::kServerFolder) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the server of volume ", volume, " still runs on ", mount->host),
       "it is marked as stopped, but hexad serve on that host does not respond",
       servers::CandidateLogCommand(mount->host, volume)});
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

absl::Status CheckNoUserMount(const control::Cluster& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto found, FindUnclaimedMount(cluster, volume));
  const std::optional<UnclaimedMount>& mount = found;
  if (!mount || mount->directory == servers::kServerFolder) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("volume ", volume, " is mounted at ", mount->directory, " on ", mount->host),
       "its files would change while programs have them open", "unmount it there"});
}

absl::StatusOr<servers::SavedServer> HostControl::Read() {
  auto spec = register_.Read();
  // One slow read must not leave failed settings in place.
  if (!spec.ok() && !absl::IsNotFound(spec.status())) spec = register_.ReadByBallot();
  RETURN_IF_ERROR(spec.status());
  return servers::SavedServer{volume_, *std::move(spec)};
}

absl::StatusOr<servers::ServerPlan> HostControl::Plan(const servers::ServerRequest& request) {
  const control::Cluster cluster = launcher_.cluster();
  RETURN_IF_ERROR(CheckReplicasFit(launcher_, request.endpoint.replicas.value_or(0)));
  const servers::ClonePolicy policy = launcher_.record().deployment.Clones();
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const auto callers, servers::ListReporters(cluster));
  const std::vector<ServerReport> candidates = servers::CandidatesOf(callers, volume_);
  ASSIGN_OR_RETURN(ServerSpec before, ReadSpecToReplace(cluster, volume_));
  ASSIGN_OR_RETURN(ServerSpec after,
                   ChooseCandidates(launcher_, *engine, {volume_, before}, callers));
  ASSIGN_OR_RETURN(const auto all, control::ListServerSpecs(nodes, kListSpecsTimeout));
  RETURN_IF_ERROR(RemoveStaleClientFiles(launcher_.dir(), all));
  servers::ClonePorts ports{policy.ports, RandomId()};
  ASSIGN_OR_RETURN(ports.retired, servers::ReadRetiredPorts(cluster));
  ASSIGN_OR_RETURN(after, servers::PlanServerOnHosts(after, request, all, ports));
  const bool is_clone = after.clone_id != 0;
  if (is_clone) RETURN_IF_ERROR(servers::CheckPermitted(policy, volume_, after));
  RETURN_IF_ERROR(EnsureServerVolume(launcher_, *engine, volume_, before, after));
  if (is_clone) clone_ = {before, ports, request.port.has_value(), CountManagers(callers)};
  return servers::ServerPlan{{volume_, before},
                             {volume_, after},
                             IsBackingOff(servers::ViewOnHosts(volume_, before, candidates))};
}

absl::StatusOr<bool> HostControl::TryOptions(const servers::ServerRequest& /*request*/,
                                             bool /*restarts*/, servers::ServerPlan& plan) {
  return servers::TryOptionsOnHosts(launcher_.cluster(), volume_, plan.current.spec,
                                    plan.next.spec);
}

absl::Status HostControl::Advance(ServerSpec& spec) {
  ASSIGN_OR_RETURN(spec, register_.Advance(spec));
  return absl::OkStatus();
}

// Concurrent commands may choose the same ports, and at least one of them sees that afterwards.
absl::Status HostControl::LeaveSharedPorts(PlannedClone clone, ServerSpec& spec) {
  constexpr int kAttempts = 10;
  ASSIGN_OR_RETURN(const auto nodes, launcher_.cluster().ConnectNodes());
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    ASSIGN_OR_RETURN(const auto all, control::ListServerSpecs(nodes, kListSpecsTimeout));
    if (!servers::SharesPort(volume_, spec, all)) return absl::OkStatus();
    if (!clone.has_given_port && spec.port != clone.before.port) spec.port = 0;
    clone.ports.random = RandomId();
    const absl::Status assigned = servers::AssignHostPorts(volume_, spec, all, clone.ports);
    if (!assigned.ok()) {
      clone.before.generation = spec.generation;
      spec = clone.before;
    }
    RETURN_IF_ERROR(Advance(spec));
    RETURN_IF_ERROR(assigned);
  }
  return absl::AbortedError("other commands keep taking the ports of volume " + volume_);
}

absl::Status HostControl::Apply(servers::SavedServer& server, bool is_changed) {
  const std::optional<PlannedClone> clone = std::exchange(clone_, std::nullopt);
  expected_ = clone ? clone->managers : 0;
  if (is_changed) RETURN_IF_ERROR(Advance(server.spec));
  if (is_changed && clone) RETURN_IF_ERROR(LeaveSharedPorts(*clone, server.spec));
  if (!server.spec.stopped) return absl::OkStatus();
  RETURN_IF_ERROR(servers::AwaitNoServer(launcher_.cluster(), volume_));
  if (!server.error.what.empty()) return absl::OkStatus();  // it has never served
  RETURN_IF_ERROR(CheckNoServerMount(launcher_.cluster(), volume_));
  launcher_.options().say(absl::StrCat(server.spec.engine, " on volume ", volume_, " stopped"));
  return absl::OkStatus();
}

absl::StatusOr<servers::ObservedServer> HostControl::Observe(const servers::SavedServer& server) {
  const ServerSpec& spec = server.spec;
  const auto latest = register_.Read();
  if (latest.ok() ? latest->generation != spec.generation : absl::IsNotFound(latest.status()))
    return servers::ChangedByAnotherCommand(volume_);
  ASSIGN_OR_RETURN(auto hosts, servers::ListCandidates(launcher_.cluster(), volume_));
  if (const ServerReport* serving = ActiveCandidateOf(hosts)) {
    const auto active = hosts.begin() + (serving - hosts.data());
    std::rotate(hosts.begin(), active, active + 1);
  }
  servers::ObservedServer seen{servers::ViewOnHosts(volume_, spec, hosts)};
  seen.view.expected_reports = expected_;
  seen.view.min_epoch = min_epoch_;
  if (spec.clone_id != 0)  // its candidates have to be started first
    seen.view.limits.without_supervisor = seen.view.limits.without_progress;
  if (hosts.empty() && !spec.origin.empty()) {
    const auto pod = launcher_.record().deployment.FirstPod();
    seen.view.advice.no_supervisor = {"", "no host runs hexad-clones",
                                      (pod ? pod->HelmUpgrade("--set clones.replicas=3")
                                           : process::Command({"init"}) + ", and join each host") +
                                          "; then repeat this command"};
  }
  if (hosts.empty()) return seen;
  seen.address = hosts.front().Address(spec.port);
  if (!hosts.front().notice.empty()) seen.news = {hosts.front().notice};
  for (const ServerReport& one : hosts) {
    if (spec.endpoint.exists() && one.endpoint)
      seen.waited = seen.waited.value_or(0) + one.endpoint->waited;
  }
  return seen;
}

absl::Status HostControl::Hold(servers::SavedServer& server,
                               absl::FunctionRef<bool(bool)> rewrite) {
  const control::Cluster cluster = launcher_.cluster();
  ServerSpec& spec = server.spec;
  ASSIGN_OR_RETURN(spec, ReadSpecOrNone(cluster, volume_));
  RETURN_IF_ERROR(CheckNoUserMount(cluster, volume_));
  if (!spec.stopped) PauseExpiry(launcher_, volume_);
  if (spec.stopped || (!spec.endpoint.exists() && spec.upgrade.version.empty()))
    return rewrite(false) && !spec.stopped ? PrepareSuccessor(spec) : absl::OkStatus();
  spec.adjusted_in = spec.generation + 1;
  spec.adjusted_from = 0;
  spec.upgrade = {};
  RETURN_IF_ERROR(Advance(spec));
  // It stops cleanly, after the pools have drained. One that does not stop is left to be fenced.
  absl::Status done =
      servers::AwaitNoServer(cluster, volume_, process::Millis(control::kHoldTimeout.millis() / 2));
  if (absl::IsDeadlineExceeded(done)) done = absl::OkStatus();
  const bool is_rewritten = done.ok() && rewrite(true);
  done.Update(Advance(spec));
  return done.ok() && is_rewritten ? PrepareSuccessor(spec) : done;
}

// Neither the fenced server nor a failure on the earlier data may end the wait for the next start.
absl::Status HostControl::PrepareSuccessor(ServerSpec& spec) {
  ASSIGN_OR_RETURN(const auto view, control::VolumeView::Of(launcher_.cluster(), volume_));
  min_epoch_ = view.state().epoch_number();  // the backtrack's, or already the successor's
  ASSIGN_OR_RETURN(const auto hosts, servers::ListCandidates(launcher_.cluster(), volume_));
  const bool have_failed = !hosts.empty() && std::ranges::all_of(hosts, &ServerReport::has_failed);
  return have_failed ? Advance(spec) : absl::OkStatus();
}

absl::StatusOr<int> HostControl::AwaitReplicas(const servers::SavedServer& server) {
  return servers::AwaitHostReplicas(launcher_.cluster(), volume_, server.spec);
}

absl::Status HostControl::Remove(const servers::SavedServer& leftover) {
  RETURN_IF_ERROR(RemoveClientFiles(launcher_.dir(), volume_));
  RETURN_IF_ERROR(servers::RetirePorts(launcher_.cluster(), volume_, leftover.spec));
  RETURN_IF_ERROR(register_.Remove(leftover.spec));
  return servers::AwaitServerRemoved(launcher_.cluster(), volume_);
}

}  // namespace hexad::launcher
