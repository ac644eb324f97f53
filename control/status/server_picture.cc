#include "control/status/server_picture.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace hexad::control {
namespace {

using servers::ServerReport;

// The active host's endpoint has the connections of all others.
void AddEndpointOnHosts(const ServerSpec& spec, const std::vector<ServerReport>& candidates,
                        const ServerReport* active, VolumePicture& volume) {
  if (!spec.endpoint.exists()) return;
  EndpointStatus endpoint{.pool = spec.endpoint.pool,
                          .pause_after_ms = spec.endpoint.pause_after_ms,
                          .direct_port = spec.direct_port()};
  for (const ServerReport& one : candidates) {
    if (!one.endpoint) {
      volume.server_status.notes.push_back(
          {absl::StrCat(one.name, " has no endpoint for volume ", volume.name),
           "its release is older, so it neither pools, pauses nor forwards",
           "upgrade that host (docs/guides/upgrades.md)"});
    } else if (one.endpoint->port != 0 || one.is_clone) {
      const bool counts = &one == active || one.endpoint->upstream_epoch == 0;
      endpoint.clients = endpoint.clients.value_or(0) + (counts ? one.endpoint->clients : 0);
      endpoint.waiting += one.endpoint->waiting;
    }
  }
  volume.server_status.endpoint = endpoint;
}

void AddReplicasOnHosts(const ServerSpec& spec, const std::vector<ServerReport>& candidates,
                        bool is_paused, VolumePicture& volume) {
  if (spec.stopped || spec.endpoint.replicas == 0) return;
  if (!candidates.empty())
    volume.reader_address = candidates.front().Address(spec.endpoint.reader_port);
  for (int index = 1; index <= spec.endpoint.replicas; ++index) {
    const std::string name = absl::StrCat(volume.name, ".", index);
    ReplicaStatus status{.state = is_paused ? "paused" : "down"};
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
    status.name = name;
    volume.replicas.push_back(std::move(status));
  }
}

void AddCandidateStories(const ServerReport& candidate, bool is_past, VolumePicture& volume) {
  ServerStatus& status = volume.server_status;
  if (!candidate.failure.what.empty()) {
    (is_past ? status.notes : status.problems).push_back(candidate.failure);
  }
  if (candidate.fitness && candidate.fitness->obstacle && !status.stopped) {
    status.problems.push_back(*candidate.fitness->obstacle);
    status.problems.back().what = absl::StrCat(candidate.name, " is not fit to run ", volume.server,
                                               " on volume ", volume.name);
  }
  if (!candidate.incident.what.empty()) status.notes.push_back(candidate.incident);
  if (!candidate.notice.empty()) {
    status.notes.push_back({absl::StrCat(volume.server, " on volume ", volume.name,
                                         " has a warning on ", candidate.name),
                            candidate.notice, CandidateLogCommand(candidate.name, volume.name)});
  }
}

}  // namespace

void AddServerOnHosts(const ServerSpec& spec, const std::vector<ServerReport>& candidates,
                      VolumePicture& volume) {
  ServerStatus& status = volume.server_status;
  const ServerReport* active = servers::ActiveCandidateOf(candidates, volume.epoch);
  const bool is_served = active != nullptr && active->phase == servers::ServerPhase::kServing;
  const bool may_pause = !spec.stopped && spec.endpoint.pause_after_ms > 0;
  const bool is_paused = may_pause && !volume.mount.has_value() &&
                         servers::IsPausedEverywhere(candidates, spec.generation);
  const auto stands_by = [&spec](const ServerReport& one) { return servers::StandsBy(one, spec); };
  const std::string title = absl::StrCat(spec.engine, " on volume ", volume.name);
  status.stopped = spec.stopped;
  volume.server = spec.engine;
  for (const ServerReport& candidate : candidates) {
    const bool is_unfit = stands_by(candidate) && !candidate.is_fit();
    status.supervisors.push_back({.candidate = candidate.name,
                                  .active = &candidate == active,
                                  .phase = is_unfit ? "unfit" : NameOf(candidate.phase)});
    // Another host has served since, and a standby's next start may succeed.
    AddCandidateStories(candidate, (is_served || is_paused) && stands_by(candidate), volume);
  }
  AddEndpointOnHosts(spec, candidates, active, volume);
  AddReplicasOnHosts(spec, candidates, is_paused, volume);
  if (spec.port == 0) volume.server.clear();  // it was never started
  if (active != nullptr) {
    volume.server_address = active->Address(spec.port);
    status.state = is_served ? "up" : NameOf(active->phase);
  }
  if (is_paused) {
    status.state = "paused";
    volume.server_address = candidates.front().Address(spec.port);
  } else if (is_served) {
    if (std::ranges::any_of(candidates, stands_by)) return;
    status.notes.push_back({title + " has no standby", "no other host can take over",
                            EnableCandidateCommand(spec.engine, volume.name)});
  } else if (active != nullptr) {
    const bool is_routine = may_pause && active->phase != servers::ServerPhase::kUnresponsive;
    (is_routine ? status.notes : status.problems)
        .push_back({absl::StrCat(title, " is ", status.state, " on ", active->name),
                    "it does not accept clients now",
                    CandidateLogCommand(active->name, volume.name)});
  } else if (!spec.stopped && volume.mount.has_value()) {
    status.state = "unsupervised";
    status.problems.push_back(
        {title + " is not known to run",
         absl::StrCat("the volume is mounted at ", volume.mounted_at, " on ", volume.mount->host,
                      ", but no hexad serve reports that mount"),
         "unmount it if it is yours; otherwise " +
             CandidateLogCommand(volume.mount->host, volume.name)});
  } else if (!spec.stopped && candidates.empty()) {
    status.problems.push_back({title + " is down", "no host runs hexad serve for it",
                               EnableCandidateCommand(spec.engine, volume.name)});
  } else if (!spec.stopped) {
    status.problems.push_back(
        {title + " is down",
         "a host takes over when it has a write quorum, and the last writer's lease has ended",
         CandidateLogCommand(candidates.front().name, volume.name)});
  }
}

}  // namespace hexad::control
