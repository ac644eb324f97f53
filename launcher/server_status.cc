#include "launcher/server_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "servers/endpoint/link.h"
#include "servers/reports/server_picture.h"
#include "servers/server_process.h"

namespace hexad::launcher {
namespace {

std::string ServerTitle(const servers::SavedServer& server) {
  return absl::StrCat(server.spec.engine, " on volume ", server.volume);
}

servers::VolumeMount VolumeMountOf(const Mount& mount) {
  using Kind = servers::VolumeMount::Kind;
  if (!mount.serves.empty())
    return {Kind::kOfServer, mount.process.pid, mount.state == ProcessState::kPaused};
  return {.kind = mount.folder.empty() ? Kind::kNone : Kind::kOfUser, .directory = mount.folder};
}

void CheckSupervisors(const ClusterDir& dir, const servers::SavedServer& server,
                      const servers::ServerReport* active, control::ServerStatus& status) {
  const std::vector<FolderProcess> strays = dir.Strays();
  for (const ComputeRecord& compute : dir.record().Computes()) {
    const std::string name = SupervisorName(server.volume, compute.id);
    const ProcessState state = dir.StateOf(name);
    if (!server.spec.stopped && state != ProcessState::kUp) {
      const bool is_standby = active != nullptr && active->name != compute.id;
      status.problems.push_back(
          {absl::StrCat("the supervisor of volume ", server.volume, " for ", compute.id,
                        state == ProcessState::kPaused ? " is paused" : " is down"),
           is_standby ? "it cannot take over if the server's zone fails"
                      : "it cannot check or restart the server",
           process::Command({"up"})});
      if (is_standby) status.standby_problems[compute.id] = status.problems.back();
    }
    for (const FolderProcess& stray : strays) {
      if (stray.name != name) continue;
      status.problems.push_back(
          {absl::StrCat("volume ", server.volume, " has a second supervisor for ", compute.id),
           "it does nothing until the first one exits", absl::StrCat("kill ", stray.identity.pid)});
    }
  }
}

void AddEndpointStatus(const ClusterDir& dir, const servers::SavedServer& server, bool& is_silent,
                       control::ServerStatus& status) {
  const control::EndpointSpec& spec = server.spec.endpoint;
  if (!spec.exists() || server.spec.stopped) return;
  status.endpoint = {.pool = spec.pool,
                     .pause_after_ms = spec.pause_after_ms,
                     .direct_port = server.spec.direct_port()};
  const ProcessState process = dir.StateOf(kEndpoint);
  const auto report = process == ProcessState::kUp && !is_silent
                          ? endpoint::QueryEndpoint(dir.folder(), server.volume)
                          : std::nullopt;
  is_silent = !report;
  if (!report) {
    status.problems.push_back(
        {absl::StrCat(ServerTitle(server), " cannot be reached at ", server.address()),
         process == ProcessState::kDown ? "the endpoint is down" : "the endpoint does not respond",
         process::Command({"restart", kEndpoint})});
    return;
  }
  status.endpoint->clients = report->clients;
  status.endpoint->waiting = report->waiting;
  status.endpoint->metrics = report->metrics;
  if (!report->problem.what.empty()) status.problems.push_back(report->problem);
  if (!report->objection.what.empty()) status.notes.push_back(report->objection);
}

}  // namespace

servers::ServerView LocalViewOf(const ClusterDir& dir, const servers::SavedServer& server) {
  const std::string& volume = server.volume;
  const bool was_paused = IsPaused(dir, volume);
  const auto logs = [volume](const std::string&) { return process::Command({"logs", volume}); };
  servers::ServerView view{
      .volume = volume,
      .spec = server.spec,
      .last_error = server.error,
      .limits = {.without_supervisor = std::nullopt,
                 .without_progress = Duration::Seconds(10),
                 .poll_interval = Duration::Millis(10),
                 .may_start_elsewhere = false},
      .advice = {
          process::Command, logs, {"", "no supervisor is running", process::Command({"up"})}}};
  view.mount = VolumeMountOf(DescribeMount(dir, volume));
  view.reports = LoadReports(dir, volume);
  for (servers::ServerReport& report : view.reports) {
    // Report files name only the generations that restart the server, and have no phase for a standby.
    if (report.generation == server.spec.run_generation())
      report.generation = server.spec.generation;
    if (report.phase == servers::ServerPhase::kIdle && report.mount == 0)
      report.phase = servers::ServerPhase::kStandby;
  }
  // Asked twice, because it may have paused or woken since.
  view.is_pausing = server.spec.endpoint.exists() && !server.spec.stopped &&
                    (was_paused || IsPaused(dir, volume));
  return view;
}

void AddServerStatus(const ClusterDir& dir, control::VolumePicture& volume,
                     bool& endpoint_is_silent) {
  control::ServerStatus& status = volume.server_status;
  const auto server = LoadServer(dir, volume.name);
  if (!server.ok()) {
    if (!absl::IsNotFound(server.status()))
      status.problems.push_back(process::ProblemOf(server.status()));
    return;
  }
  const servers::ServerView view = LocalViewOf(dir, *server);
  if (server->spec.port != 0 && view.mount.kind != servers::VolumeMount::Kind::kOfUser) {
    volume.server = server->spec.engine;
    volume.server_address = server->address();
  }
  status.pid = view.mount.pid;
  status.leased = !server->spec.stopped && !dir.record().standbys.empty() &&
                  (status.pid == 0 || servers::RunsUnderLease(status.pid));
  if (dir.record().faults && status.pid != 0) status.links = EndpointOf(dir, volume.name);
  AddEndpointStatus(dir, *server, endpoint_is_silent, status);
  const servers::ServerReport* active = servers::AddAssessment(view, status);
  if (view.is_pausing.value_or(false)) return;
  for (const servers::ServerReport& report : view.reports)
    status.supervisors.push_back({report.name, report.pid, &report == active});
  if (status.state == control::ServerState::kUp && !dir.record().standbys.empty() &&
      !status.leased) {
    status.notes.push_back(
        {ServerTitle(*server) + " runs without a lease",
         "it started before the standby, and fails over more slowly in a partition",
         process::Command({"restart", volume.name})});
  }
  CheckSupervisors(dir, *server, active, status);
}

}  // namespace hexad::launcher
