#include "launcher/server_status.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "servers/endpoint/link.h"

namespace hexad::launcher {
namespace {

std::string ServerTitle(const SavedServer& server) {
  return absl::StrCat(server.spec.engine, " on volume ", server.volume);
}

void DescribeRunningServer(const SavedServer& server, servers::ServerPhase phase,
                           control::ServerStatus& status) {
  const std::string logs = process::Command({"logs", server.volume});
  if (phase == servers::ServerPhase::kServing) {
    status.state = "up";
  } else if (phase == servers::ServerPhase::kUnresponsive) {
    status.state = "unresponsive";
    status.problems.push_back(
        {ServerTitle(server) + " does not respond",
         "it hangs or waits for storage; its supervisor restarts it if it hangs",
         absl::StrCat(logs, ", or ", process::Command({"kill", server.volume}))});
  } else if (phase == servers::ServerPhase::kStopOverdue) {
    status.state = "stopping";
    status.problems.push_back({ServerTitle(server) + " has not exited after its stop signal",
                               "it is killed after 30 s, which loses no acknowledged write",
                               process::Command({"kill", server.volume})});
  } else {
    status.state = phase == servers::ServerPhase::kStopping ? "stopping" : "starting";
    status.problems.push_back({absl::StrCat(ServerTitle(server), " is ", status.state),
                               "it does not accept clients now", logs});
  }
}

process::Problem WhyServerIsDown(const SavedServer& server, const Mount& mount,
                                 const std::vector<servers::ServerReport>& reports) {
  const std::string what = ServerTitle(server) + " is down";
  if (!mount.folder.empty()) {
    return {what, "the volume is mounted at " + mount.folder,
            process::Command({"umount", server.volume})};
  }
  if (reports.empty()) return {what, "no supervisor is running", process::Command({"up"})};
  if (std::ranges::count(reports, servers::WriteQuorum::kReached, &servers::ServerReport::quorum) ==
      0) {
    return {what, "its supervisors reach no write quorum", process::Command({"up"})};
  }
  const bool has_failed = std::ranges::any_of(
      reports, [](const servers::ServerReport& report) { return !report.failure.what.empty(); });
  return {what, has_failed ? "its last start failed" : "its supervisor will restart it",
          process::Command({"logs", server.volume})};
}

void CheckSupervisors(const ClusterDir& dir, const SavedServer& server,
                      control::ServerStatus& status) {
  const std::vector<FolderProcess> strays = dir.Strays();
  for (const ComputeRecord& compute : dir.record().Computes()) {
    const std::string name = SupervisorName(server.volume, compute.id);
    const ProcessState state = dir.StateOf(name);
    if (!server.spec.stopped && state != ProcessState::kUp) {
      status.problems.push_back(
          {absl::StrCat("the supervisor of volume ", server.volume, " for ", compute.id,
                        state == ProcessState::kPaused ? " is paused" : " is down"),
           "it cannot check or restart the server", process::Command({"up"})});
    }
    for (const FolderProcess& stray : strays) {
      if (stray.name != name) continue;
      status.problems.push_back(
          {absl::StrCat("volume ", server.volume, " has a second supervisor for ", compute.id),
           "it does nothing until the first one exits", absl::StrCat("kill ", stray.identity.pid)});
    }
  }
}

void AddEndpointStatus(const ClusterDir& dir, const SavedServer& server, bool& is_silent,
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

bool RunsUnderLease(pid_t mount) { return std::ranges::count(ArgumentsOf(mount), "--lease") > 0; }

void AddServerStatus(const ClusterDir& dir, control::VolumePicture& volume,
                     bool& endpoint_is_silent) {
  control::ServerStatus& status = volume.server_status;
  const auto server = LoadServer(dir, volume.name);
  if (!server.ok()) {
    if (!absl::IsNotFound(server.status()))
      status.problems.push_back(process::ProblemOf(server.status()));
    return;
  }
  const bool was_paused = IsPaused(dir, volume.name);
  const Mount mount = DescribeMount(dir, volume.name);
  if (server->spec.port != 0 && (mount.folder.empty() || !mount.serves.empty())) {
    volume.server = server->spec.engine;
    volume.server_address = server->address();
  }
  if (dir.record().faults && !mount.serves.empty()) status.links = EndpointOf(dir, volume.name);
  status.stopped = server->spec.stopped;
  if (!server->error.what.empty()) {
    process::Problem error = server->error;
    if (!status.stopped) error.what = "a change of settings was rolled back: " + error.what;
    (status.stopped ? status.problems : status.notes).push_back(error);
  }
  const std::vector<servers::ServerReport> reports = LoadReports(dir, volume.name);
  AddEndpointStatus(dir, *server, endpoint_is_silent, status);
  // Asked twice, because it may have paused or woken since.
  if (status.endpoint && (was_paused || IsPaused(dir, volume.name))) {
    if (!mount.serves.empty()) status.pid = mount.process.pid;
    status.state = mount.serves.empty() && reports.empty() ? "paused" : "stopping";
    return;
  }
  servers::ServerPhase phase = servers::ServerPhase::kIdle;
  process::Problem failure;
  for (const servers::ServerReport& report : reports) {
    const bool active = !mount.serves.empty() && report.mount == mount.process.pid;
    status.supervisors.push_back({report.name, report.pid, active});
    if (active) phase = report.phase;
    if (failure.what.empty()) failure = report.failure;
    if (!report.incident.what.empty()) status.notes.push_back(report.incident);
  }
  if (!failure.what.empty() && phase != servers::ServerPhase::kServing)
    status.problems.push_back(failure);
  if (mount.serves.empty()) {
    if (!status.stopped) status.problems.push_back(WhyServerIsDown(*server, mount, reports));
  } else if (mount.state == ProcessState::kPaused) {
    DescribeRunningServer(*server, servers::ServerPhase::kUnresponsive, status);
  } else if (reports.empty()) {
    status.state = "unsupervised";
  } else {
    DescribeRunningServer(*server, phase, status);
  }
  if (!mount.serves.empty()) status.pid = mount.process.pid;
  if (status.state == "up" && !dir.record().standbys.empty() &&
      !RunsUnderLease(mount.process.pid)) {
    status.notes.push_back(
        {ServerTitle(*server) + " runs without a lease",
         "it started before the standby, and fails over more slowly in a partition",
         process::Command({"restart", volume.name})});
  }
  CheckSupervisors(dir, *server, status);
}

}  // namespace hexad::launcher
