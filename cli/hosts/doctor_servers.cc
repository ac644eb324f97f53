#include "cli/hosts/doctor_servers.h"

#include <cerrno>
#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/jobs/host_files.h"
#include "launcher/machine/runner_name.h"
#include "process/sockets.h"
#include "servers/reports/candidates.h"
#include "topology/address.h"

namespace hexad::cli {
namespace {

// Empty if it answers. Nothing listens on a standby, so there a refusal is an answer.
std::string WhyPortIsSilent(const control::SupervisorPicture& host, int port) {
  const auto addresses = process::ResolveTcp(host.candidate, absl::StrCat(port));
  if (!addresses.ok()) return std::string(addresses.status().message());
  int error = 0;
  for (const process::SocketAddress& address : *addresses) {
    if (process::ConnectTcp(address, {.timeout = std::chrono::seconds(2)}).is_open()) return "";
    error = errno;
    if (error == ECONNREFUSED && !host.active) return "";
  }
  return std::generic_category().message(error);
}

std::optional<process::Problem> CheckServerPort(const std::string& volume,
                                                const control::SupervisorPicture& host, int port) {
  const std::string why = WhyPortIsSilent(host, port);
  if (why.empty()) return std::nullopt;
  return process::Problem{
      absl::StrCat("this machine cannot reach ",
                   servers::ServerReport{.name = host.candidate}.Address(port),
                   host.active ? ", the server of volume " : ", a standby for volume ", volume),
      why,
      absl::StrCat("if the host is up, allow port ", port,
                   " in that host's firewall, for the clients and this machine")};
}

}  // namespace

void CheckServerPorts(const control::ClusterStatus& cluster, control::Problems& problems) {
  std::vector<std::future<std::optional<process::Problem>>> checks;
  for (const control::VolumePicture& volume : cluster.volumes) {
    const control::ServerStatus& status = volume.server_status;
    const auto address = topology::ParseAddress(volume.server_address);
    if (!address || status.state != control::ServerState::kUp ||
        (status.endpoint && status.endpoint->pause_after_ms > 0))
      continue;
    for (const control::SupervisorPicture& host : status.supervisors) {
      checks.push_back(
          std::async(std::launch::async, CheckServerPort, volume.name, host, address->port));
    }
  }
  for (auto& check : checks) {
    if (const std::optional<process::Problem> problem = check.get()) problems.push_back(*problem);
  }
}

void CheckRunnersHaveFiles(const control::ClusterStatus& cluster, control::Problems& problems) {
  for (const control::JobStatus& job : cluster.jobs.all) {
    if (!job.spec.ok()) continue;
    std::vector<std::string> hosts;
    for (const proto::Caller& caller : cluster.callers) {
      if (caller.kind == launcher::kRunnerAlias &&
          caller.idle_ms < servers::kCandidateSilentAfterMs &&
          absl::StrContains(caller.state, job.id.text() + "\n")) {
        hosts.push_back(absl::CHexEscape(caller.name));
      }
    }
    if (hosts.empty()) continue;
    problems.push_back(
        {absl::StrCat("the ", job.id.text(), " cannot move to ", absl::StrJoin(hosts, ", ")),
         "its files or its archive's directory are missing there",
         absl::StrJoin(launcher::CopyCommands(*job.spec, hosts), " && ")});
  }
}

void CheckDirectoryIsCurrent(const launcher::ClusterRecord& record,
                             const control::ClusterStatus& cluster, control::Problems& problems) {
  for (const control::VolumePicture& volume : cluster.volumes) {
    for (const servers::ServerReport& host : servers::CandidatesOf(cluster.callers, volume.name)) {
      if (!host.fitness || host.fitness->bundle <= record.deployment.serial) continue;
      problems.push_back(
          {"this directory is an old copy",
           absl::StrCat("its newest bundle is ", record.deployment.serial, ", and ", host.name,
                        " has ", host.fitness->bundle),
           "use the newest copy, or see \"If the directory is lost\" in docs/guides/deploy.md"});
      return;
    }
  }
}

}  // namespace hexad::cli
