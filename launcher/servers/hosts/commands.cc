#include "launcher/servers/hosts/commands.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/servers/clones/client_files.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/site_control.h"
#include "process/status_macros.h"
#include "servers/commands/switchover.h"
#include "servers/engines/server_url.h"

namespace hexad::launcher {

absl::StatusOr<servers::RunningServer> DescribeServerOnHosts(const Launcher& launcher,
                                                             const servers::ObservedServer& seen) {
  const servers::SavedServer server{seen.view.volume, seen.view.spec};
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(server));
  servers::RemoteServer remote{
      .hosts = {}, .port = server.spec.port, .dir = launcher.dir().shown()};
  std::vector<std::string> standbys;
  for (const servers::ServerReport& candidate : seen.view.reports) {
    remote.hosts.push_back(candidate.name);
    if (servers::StandsBy(candidate, server.spec) && candidate.is_fit())
      standbys.push_back(candidate.name);
    if (candidate.phase == servers::ServerPhase::kFailed) {
      launcher.options().say(
          absl::StrCat("warning: ", candidate.failure.what, ".  Next: ", candidate.failure.next));
    }
  }
  const servers::ServerReport& active = seen.view.reports.front();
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
  return servers::RunningServer{
      .volume = server.volume,
      .spec = server.spec,
      .address = seen.address,
      .connect = engine->connect_tls(remote),
      .summary = engine->title + summary,
      .password_file = remote.dir + "/password",
      .connect_readers = endpoint.replicas == 0
                             ? ""
                             : engine->connect_tls({remote.hosts, endpoint.reader_port, remote.dir,
                                                    remote.connect_timeout_s}),
      .url = servers::ServerUrl(*engine, remote)};
}

absl::StatusOr<std::vector<servers::RunningServer>> BringUpServers(Launcher& launcher) {
  const Deployment deployment = launcher.record().deployment;
  std::vector<std::pair<HostControl, servers::SavedServer>> wanted;
  for (const HostedServer& hosted : deployment.servers) {
    RETURN_IF_ERROR(ForgetEarlierServer(launcher, hosted.volume).status());
    ASSIGN_OR_RETURN(const auto known, ReadSpecOrNone(launcher.cluster(), hosted.volume));
    const bool is_new = known.port == 0;
    if (!is_new && known.stopped) continue;
    RETURN_IF_ERROR(PrepareName(launcher, hosted.volume, servers::AwaitsItsClone).status());
    servers::ServerRequest request{.engine = is_new ? hosted.engine : known.engine,
                                   .volume = hosted.volume};
    if (is_new) request.port = hosted.port;
    HostControl site(launcher, hosted.volume);
    ASSIGN_OR_RETURN(const servers::ServerChange change,
                     servers::RequestServer(ContextOf(launcher, site), request));
    site.ExpectCandidates(deployment.hosts.size());
    wanted.emplace_back(std::move(site), change.after);
  }
  std::vector<servers::RunningServer> running;
  for (auto& [site, server] : wanted) {
    ASSIGN_OR_RETURN(const servers::ObservedServer seen,
                     servers::AwaitStart(ContextOf(launcher, site), server));
    ASSIGN_OR_RETURN(running.emplace_back(), DescribeServerOnHosts(launcher, seen));
  }
  return running;
}

absl::StatusOr<servers::RunningServer> SwitchServerTo(Launcher& launcher, const std::string& engine,
                                                      const std::string& volume,
                                                      const std::string& host) {
  HostControl site(launcher, volume);
  const servers::CommandContext context = ContextOf(launcher, site);
  ASSIGN_OR_RETURN(const servers::SavedServer server,
                   servers::ReadServerOf(context, engine, volume));
  ASSIGN_OR_RETURN(const servers::ObservedServer seen, servers::SwitchOver(context, server, host));
  return DescribeServerOnHosts(launcher, seen);
}

}  // namespace hexad::launcher
