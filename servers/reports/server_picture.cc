#include "servers/reports/server_picture.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/status/problems.h"

namespace hexad::servers {
namespace {

// The active host's endpoint has the connections of all others.
void AddEndpointOnHosts(const control::ServerSpec& spec,
                        const std::vector<ServerReport>& candidates, const ServerReport* active,
                        control::VolumePicture& volume) {
  if (!spec.endpoint.exists()) return;
  control::EndpointStatus endpoint{.pool = spec.endpoint.pool,
                                   .pause_after_ms = spec.endpoint.pause_after_ms,
                                   .direct_port = spec.direct_port()};
  for (const ServerReport& one : candidates) {
    if (one.endpoint && (one.endpoint->port != 0 || one.is_clone)) {
      const bool counts = &one == active || one.endpoint->upstream_epoch == 0;
      endpoint.clients = endpoint.clients.value_or(0) + (counts ? one.endpoint->clients : 0);
      endpoint.waiting += one.endpoint->waiting;
    }
  }
  volume.server_status.endpoint = endpoint;
}

void AddReplicasOnHosts(const control::ServerSpec& spec,
                        const std::vector<ServerReport>& candidates, bool is_paused,
                        control::VolumePicture& volume) {
  if (spec.stopped || spec.endpoint.replicas == 0) return;
  if (!candidates.empty())
    volume.reader_address = candidates.front().Address(spec.endpoint.reader_port);
  volume.replica_scaling = ScalingOnHosts(candidates, spec.endpoint);
  const int wanted = control::WantedReplicas(spec.endpoint, volume.replica_scaling);
  for (int index = 1; index <= spec.endpoint.replicas; ++index) {
    const std::string name = absl::StrCat(volume.name, ".", index);
    control::ReplicaStatus status{.state = is_paused ? control::ReplicaState::kPaused
                                                     : control::ReplicaState::kDown};
    if (!is_paused) {
      status.problem = {"replica " + name + " is down",
                        "it needs a primary, and a host that runs no other replica",
                        process::Command({"status"})};
    }
    for (const ServerReport& one : candidates) {
      if (is_paused || !one.replica || one.replica->index != index) continue;
      status = one.replica->status;
      status.address = one.Address(spec.endpoint.replica_port);
    }
    if (index > wanted && !status.streams()) continue;
    status.name = name;
    volume.replicas.push_back(std::move(status));
  }
}

}  // namespace

const ServerReport* AddAssessment(const ServerView& view, control::ServerStatus& status) {
  const ServerAssessment server = AssessServer(view);
  status.state = server.state;
  status.stopped = view.spec.stopped;
  status.standby_problems = server.standby_problems;
  for (const process::Problem& problem : server.problems)
    (problem.severity == process::Severity::kNote ? status.notes : status.problems)
        .push_back(problem);
  return server.active;
}

ServerView ViewOnHosts(const std::string& volume, const control::ServerSpec& spec,
                       std::vector<ServerReport> candidates) {
  const auto logs = [volume](const std::string& host) { return CandidateLogCommand(host, volume); };
  return {.volume = volume,
          .spec = spec,
          .reports = std::move(candidates),
          .needs_standby = true,
          .advice = {process::Command,
                     logs,
                     {"", "no host runs hexad serve for it",
                      EnableCandidateCommand(spec.engine, volume)}}};
}

void AddServerOnHosts(const control::ServerSpec& spec, const std::vector<ServerReport>& candidates,
                      control::VolumePicture& volume) {
  ServerView view = ViewOnHosts(volume.name, spec, candidates);
  view.min_epoch = volume.epoch;
  if (volume.mount) {
    view.mount = {.kind = VolumeMount::Kind::kUnidentified,
                  .directory = volume.mounted_at,
                  .host = volume.mount->host};
  }
  AddEndpointOnHosts(spec, candidates, ActiveCandidateOf(candidates, volume.epoch), volume);
  control::ServerStatus& status = volume.server_status;
  const ServerReport* active = AddAssessment(view, status);
  status.leased = !spec.stopped;
  const bool is_paused = status.state == control::ServerState::kPaused;
  for (const ServerReport& one : view.reports) {
    const bool is_unfit = StandsBy(one, spec) && !one.is_fit();
    status.supervisors.push_back({.candidate = one.name,
                                  .active = &one == active,
                                  .phase = is_unfit ? "unfit" : NameOf(one.phase),
                                  .stands_by = StandsBy(one, spec) && !is_unfit,
                                  .is_unfit = is_unfit});
  }
  AddReplicasOnHosts(spec, view.reports, is_paused, volume);
  if (spec.port != 0) volume.server = spec.engine;  // otherwise it was never started
  if (active != nullptr) {
    volume.server_address = active->Address(spec.port);
    control::AppendProblems(status.findings, active->findings.problems, active->findings.notes);
  }
  if (is_paused) volume.server_address = candidates.front().Address(spec.port);
}

void AddServersOnHosts(control::ClusterStatus& cluster) {
  for (control::VolumePicture& volume : cluster.volumes) {
    const auto found = cluster.server_specs.find(volume.name);
    if (found != cluster.server_specs.end())
      AddServerOnHosts(found->second, CandidatesOf(cluster.callers, volume.name), volume);
  }
}

}  // namespace hexad::servers
