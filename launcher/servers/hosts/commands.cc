#include "launcher/servers/hosts/commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/callers.h"
#include "control/mount_client.h"
#include "control/servers/server_wait.h"
#include "control/servers/switchover.h"
#include "control/time_travel.h"
#include "control/volume_view.h"
#include "launcher/servers/clones/client_files.h"
#include "launcher/servers/hosts/host_spec.h"
#include "launcher/servers/hosts/registration.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/server_process.h"
#include "launcher/time_travel.h"
#include "process/micros_since.h"
#include "process/status_macros.h"
#include "servers/core/replica_lease.h"
#include "servers/engines/server_url.h"

namespace hexad::launcher {
namespace {

using control::ServerRegister;
using control::ServerSpec;
using servers::ServerReport;

absl::StatusOr<ServerSpec> ReadSpecOf(const control::Cluster& cluster, const std::string& engine,
                                      const std::string& volume) {
  auto spec = ReadSpecOrNone(cluster, volume);
  if (!spec.ok() || spec->engine == engine) return spec;
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("no ", engine, " was started on volume ", volume), "",
                          process::Command({"status"})});
}

// REQUIRES: the first candidate serves, unless the server is paused.
absl::StatusOr<RunningServer> DescribeServerOnHosts(const Launcher& launcher,
                                                    const SavedServer& server, const Engine& engine,
                                                    const std::vector<ServerReport>& candidates) {
  RemoteServer remote{.hosts = {}, .port = server.spec.port, .dir = launcher.dir().shown()};
  std::vector<std::string> standbys;
  for (const ServerReport& candidate : candidates) {
    remote.hosts.push_back(candidate.name);
    if (servers::StandsBy(candidate, server.spec) && candidate.is_fit())
      standbys.push_back(candidate.name);
    if (candidate.phase == servers::ServerPhase::kFailed) {
      launcher.options().say(
          absl::StrCat("warning: ", candidate.failure.what, ".  Next: ", candidate.failure.next));
    }
  }
  const ServerReport& active = candidates.front();
  if (!active.notice.empty()) launcher.options().say(active.notice);
  std::string others = standbys.empty() ? "no host stands by" : standbys.back() + " stands by";
  if (standbys.size() > 1) {
    others = absl::StrCat(absl::StrJoin(standbys.begin(), standbys.end() - 1, ", "), " and ",
                          standbys.back(), " stand by");
  }
  std::string summary = active.is_active() ? absl::StrCat(" serves on ", active.name, "; ", others)
                                           : " is paused; a connection to any host wakes it";
  const control::EndpointSpec& endpoint = server.spec.endpoint;
  if (active.is_active() && endpoint.exists()) summary += "; any host takes clients";
  if (endpoint.pause_after_ms > 0) remote.connect_timeout_s = 10;  // a wake on a busy host
  if (server.spec.clone_id != 0) {
    ASSIGN_OR_RETURN(remote.dir, WriteClientFiles(launcher.dir(), server));
  }
  return RunningServer{
      .volume = server.volume,
      .spec = server.spec,
      .address = active.Address(server.spec.port),
      .connect = engine.connect_tls(remote),
      .summary = engine.title + summary,
      .password_file = remote.dir + "/password",
      .connect_readers = endpoint.replicas == 0
                             ? ""
                             : engine.connect_tls({remote.hosts, endpoint.reader_port, remote.dir,
                                                   remote.connect_timeout_s}),
      .url = ServerUrl(engine, remote)};
}

absl::Status RestoreSpecOnHosts(Launcher& launcher, const std::string& volume, ServerSpec before,
                                const ServerSpec& failed) {
  const control::Cluster cluster = launcher.cluster();
  before.generation = failed.generation;
  if (before.engine.empty()) before.engine = failed.engine;
  ASSIGN_OR_RETURN(const auto restored, ServerRegister(cluster, volume).Advance(before));
  if (restored.stopped) return control::AwaitNoServer(cluster, volume);
  launcher.options().say(
      "the server failed to start with these settings; restoring the previous ones");
  return control::AwaitServing(cluster, {.volume = volume,
                                         .generation = restored.generation,
                                         .engine = restored.engine,
                                         .endpoint = restored.endpoint,
                                         .is_clone = restored.clone_id != 0})
      .status();
}

// A wait can also time out because one host fails while another never tries.
bool BlamesSettings(const control::Cluster& cluster, const SavedServer& server,
                    const absl::Status& waited) {
  if (!absl::IsUnavailable(waited) && !absl::IsDeadlineExceeded(waited))
    return absl::IsFailedPrecondition(waited);
  const auto candidates = control::ListCandidates(cluster, server.volume);
  return candidates.ok() && std::ranges::any_of(*candidates, [&](const ServerReport& one) {
           return one.generation == server.spec.generation && !one.failure.what.empty();
         });
}

absl::StatusOr<RunningServer> AwaitServerOnHosts(Launcher& launcher, const SavedServer& server,
                                                 size_t expected) {
  ASSIGN_OR_RETURN(const auto engine, EngineOf(server));
  ASSIGN_OR_RETURN(
      const auto candidates,
      control::AwaitServing(launcher.cluster(), {.volume = server.volume,
                                                 .generation = server.spec.generation,
                                                 .candidates = expected,
                                                 .engine = server.spec.engine,
                                                 .endpoint = server.spec.endpoint,
                                                 .is_clone = server.spec.clone_id != 0}));
  return DescribeServerOnHosts(launcher, server, *engine, candidates);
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
  const std::vector<ServerReport> candidates = control::CandidatesOf(callers, volume);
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
  if (!mount || mount->directory != kServerFolder) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("the server of volume ", volume, " still runs on ", mount->host),
       "it is marked as stopped, but hexad serve on that host does not respond",
       control::CandidateLogCommand(mount->host, volume)});
}

// Stops the server cleanly, after the pools have drained. One that does not stop is left to be fenced.
absl::Status HoldServerOnHosts(const control::Cluster& cluster, SavedServer& server) {
  ServerSpec spec = server.spec;
  spec.adjusted_in = spec.generation + 1;
  spec.adjusted_from = 0;
  spec.upgrade = {};
  ASSIGN_OR_RETURN(const auto held, ServerRegister(cluster, server.volume).Advance(spec));
  server.spec = held;
  const absl::Status stopped = control::AwaitNoServer(
      cluster, server.volume, process::Millis(control::kHoldTimeout.millis() / 2));
  return absl::IsDeadlineExceeded(stopped) ? absl::OkStatus() : stopped;
}

absl::Status ReleaseServerOnHosts(const control::Cluster& cluster, SavedServer& server) {
  const auto released = ServerRegister(cluster, server.volume).Advance(server.spec);
  if (released.ok()) server.spec = *released;
  return released.status();
}

absl::StatusOr<std::vector<ServerReport>> AwaitSuccessor(const control::Cluster& cluster,
                                                         SavedServer& server) {
  // The backtrack's epoch, or already the successor's.
  ASSIGN_OR_RETURN(const auto view, control::VolumeView::Of(cluster, server.volume));
  ASSIGN_OR_RETURN(auto candidates, control::ListCandidates(cluster, server.volume));
  const auto has_failed = [](const ServerReport& one) { return !one.failure.what.empty(); };
  if (!candidates.empty() && std::ranges::all_of(candidates, has_failed)) {
    ASSIGN_OR_RETURN(const auto retried,
                     ServerRegister(cluster, server.volume).Advance(server.spec));
    server.spec = retried;
  }
  return control::AwaitServing(cluster, {.volume = server.volume,
                                         .generation = server.spec.generation,
                                         .min_epoch = view.state().epoch_number(),
                                         .engine = server.spec.engine,
                                         .endpoint = server.spec.endpoint,
                                         .is_clone = server.spec.clone_id != 0});
}

}  // namespace

absl::StatusOr<std::vector<RunningServer>> BringUpServers(Launcher& launcher) {
  const Deployment deployment = launcher.record().deployment;
  std::vector<SavedServer> wanted;
  for (const HostedServer& hosted : deployment.servers) {
    RETURN_IF_ERROR(ForgetEarlierServer(launcher, hosted.volume).status());
    ASSIGN_OR_RETURN(const auto known, ReadSpecOrNone(launcher.cluster(), hosted.volume));
    const bool is_new = known.port == 0;
    if (!is_new && known.stopped) continue;
    ServerRequest request{.engine = is_new ? hosted.engine : known.engine, .volume = hosted.volume};
    if (is_new) request.port = hosted.port;
    ASSIGN_OR_RETURN(const auto change, RegisterServer(launcher, request));
    wanted.push_back({.volume = hosted.volume, .spec = change.after});
  }
  std::vector<RunningServer> servers;
  for (const SavedServer& server : wanted) {
    ASSIGN_OR_RETURN(auto serving, AwaitServerOnHosts(launcher, server, deployment.hosts.size()));
    servers.push_back(std::move(serving));
  }
  return servers;
}

// Only a server is restarted after it was fenced.
absl::Status CheckNoUserMount(const control::Cluster& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto found, FindUnclaimedMount(cluster, volume));
  const std::optional<UnclaimedMount>& mount = found;
  if (!mount || mount->directory == kServerFolder) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("volume ", volume, " is mounted at ", mount->directory, " on ", mount->host),
       "its files would change while programs have them open", "unmount it there"});
}

absl::Status CheckPathsOnHosts(const ServerRequest& request) {
  if (!request.cache.directory.empty()) {
    return process::Refused({"--cache-dir does not apply to a cluster on hosts",
                             "each host chooses its own directory",
                             "set CACHE_DIR in /etc/default/hexad on the hosts"});
  }
  if (request.program_dir.empty()) return absl::OkStatus();
  return process::Refused(
      {"--bin does not apply to a server on hosts",
       "hosts take their programs' paths only from their bundles",
       process::Command({"init", "--bin", request.engine + "=" + request.program_dir}) +
           ", and join each host"});
}

absl::StatusOr<RunningServer> ServeOnHosts(Launcher& launcher, const ServerRequest& request) {
  ASSIGN_OR_RETURN(const auto change, RegisterServer(launcher, request));
  const SavedServer wanted{.volume = request.volume, .spec = change.after};
  auto server = AwaitServerOnHosts(launcher, wanted, change.managers);
  if (absl::IsNotFound(server.status()) && !wanted.spec.origin.empty()) {
    const auto pod = launcher.record().deployment.FirstPod();
    return process::Failed(absl::StatusCode::kNotFound,
                           {process::ProblemOf(server.status()).what,
                            "its settings are saved, but no host runs hexad-clones",
                            (pod ? pod->HelmUpgrade("--set clones.replicas=3")
                                 : process::Command({"init"}) + ", and join each host") +
                                "; then repeat this command"});
  }
  if (change.has_new_settings && BlamesSettings(launcher.cluster(), wanted, server.status())) {
    const absl::Status undone =
        RestoreSpecOnHosts(launcher, request.volume, change.before, change.after);
    if (!undone.ok()) launcher.options().say(std::string(undone.message()));
  }
  // A replica that fails is no reason to restore the settings. It is retried until it is removed.
  if (server.ok())
    RETURN_IF_ERROR(
        control::AwaitHostReplicas(launcher.cluster(), wanted.volume, wanted.spec).status());
  return server;
}

absl::StatusOr<RunningServer> SwitchServerTo(Launcher& launcher, const std::string& engine,
                                             const std::string& volume, const std::string& host) {
  ASSIGN_OR_RETURN(const ServerSpec before, ReadSpecOf(launcher.cluster(), engine, volume));
  ASSIGN_OR_RETURN(const ServerSpec spec,
                   control::SwitchOver(launcher.cluster(), volume, before, host));
  auto server = AwaitServerOnHosts(launcher, {.volume = volume, .spec = spec}, 0);
  if (!server.ok() || server->address == ServerReport{.name = host}.Address(spec.port))
    return server;
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {host + " did not take over", server->summary, control::CandidateLogCommand(host, volume)});
}

absl::Status StopServerOnHosts(Launcher& launcher, const std::string& engine,
                               const std::string& volume) {
  const control::Cluster cluster = launcher.cluster();
  auto spec = ReadSpecOf(cluster, engine, volume);
  if (!spec.ok()) return spec.status();
  if (!std::exchange(spec->stopped, true)) spec = ServerRegister(cluster, volume).Advance(*spec);
  absl::Status stopped = spec.ok() ? control::AwaitNoServer(cluster, volume) : spec.status();
  if (stopped.ok()) stopped = CheckNoServerMount(cluster, volume);
  if (stopped.ok()) launcher.options().say(absl::StrCat(engine, " on volume ", volume, " stopped"));
  return stopped;
}

// Hosts have no secret files, and their servers require a password in any case.
absl::StatusOr<std::vector<std::string>> SaveStoppedServerOnHosts(Launcher& launcher,
                                                                  const SavedServer& settings) {
  ASSIGN_OR_RETURN(const Engine* engine, EngineOf(settings));
  ASSIGN_OR_RETURN(const ServerSpec old, ReadSpecToReplace(launcher.cluster(), settings.volume));
  ServerSpec spec = old;
  RETURN_IF_ERROR(AdoptSettings(settings.spec, spec));
  if (old.port == 0) spec.origin = settings.spec.origin;
  std::vector<std::string> warnings = RemoveCredentials(*engine, spec.options);
  if (spec != old)
    RETURN_IF_ERROR(ServerRegister(launcher.cluster(), settings.volume).Advance(spec).status());
  return warnings;
}

absl::StatusOr<BacktrackResult> BacktrackOnHosts(Launcher& launcher, const std::string& volume,
                                                 const v1::Target& target) {
  const control::Cluster cluster = launcher.cluster();
  ASSIGN_OR_RETURN(const auto spec, ReadSpecOrNone(cluster, volume));
  RETURN_IF_ERROR(CheckNoUserMount(cluster, volume));
  SavedServer server{.volume = volume, .spec = spec};
  auto began = std::chrono::steady_clock::now();
  const bool holds = !spec.stopped && (spec.endpoint.exists() || !spec.upgrade.version.empty());
  if (!spec.stopped) PauseExpiry(launcher, volume);
  const absl::Status held = holds ? HoldServerOnHosts(cluster, server) : absl::OkStatus();
  const uint64_t hold_us = process::MicrosSince(began);
  const auto answer = held.ok() ? control::Backtrack(cluster, volume, target) : held;
  began = std::chrono::steady_clock::now();
  const absl::Status released =
      server.spec != spec ? ReleaseServerOnHosts(cluster, server) : absl::OkStatus();
  // Also after a stop or their removal, which a replica that is cut off has not seen.
  const process::Millis lease(
      spec.endpoint.replica_port == 0 ? 0 : endpoint::ReplicaLease::WaitAfterChange().millis());
  const absl::Cleanup await_leases = [end = std::chrono::steady_clock::now() + lease] {
    std::this_thread::sleep_until(end);
  };
  if (!answer.ok() && !released.ok()) launcher.options().say(std::string(released.message()));
  if (!answer.ok()) return answer.status();
  BacktrackResult result{.volume = *answer};
  if (spec.stopped) return result;
  const auto candidates = released.ok() ? AwaitSuccessor(cluster, server) : released;
  if (!candidates.ok()) {
    return NoStartAfterBacktrack(server, answer->newest_left(), candidates.status());
  }
  if (!candidates->front().notice.empty()) launcher.options().say(candidates->front().notice);
  result.address = candidates->front().Address(server.spec.port);
  for (const ServerReport& one : *candidates) {
    if (holds && one.endpoint) result.waited = result.waited.value_or(0) + one.endpoint->waited;
  }
  const auto replicas = control::AwaitHostReplicas(cluster, volume, server.spec);
  if (!replicas.ok()) launcher.options().say(std::string(replicas.status().message()));
  result.replicas = replicas.value_or(0);
  result.server = std::move(server);
  // Without a hold, the backtrack mostly waits for the server's lease.
  result.stop_us = holds ? hold_us : answer->backtrack_us();
  result.start_us = process::MicrosSince(began);
  return result;
}

}  // namespace hexad::launcher
