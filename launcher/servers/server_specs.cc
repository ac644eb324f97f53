#include "launcher/servers/server_specs.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/servers/clones/copied_directory.h"
#include "launcher/servers/clones/server_home.h"
#include "process/status_macros.h"
#include "servers/endpoint/link.h"
#include "servers/engines/secret_store.h"
#include "servers/server_process.h"

namespace hexad::launcher {
namespace {

absl::Status PublishServer(const LocalCluster& local, servers::SavedServer& server) {
  const auto written = control::ServerRegister(local.cluster(), server.volume).Write(server.spec);
  if (!written.ok()) {
    local.options().say(absl::StrCat("the server settings of volume ", server.volume,
                                     " are saved on this machine only (",
                                     process::ProblemOf(written.status()).what,
                                     "); to replicate them: ", process::Command({"up"})));
    return absl::OkStatus();
  }
  if (*written == server.spec) return absl::OkStatus();
  server.spec = *written;
  return SaveServer(local.dir(), server);
}

absl::StatusOr<servers::SavedServer> SyncWithRegister(LocalCluster& local,
                                                      const std::string& volume) {
  auto copy = LoadServer(local.dir(), volume);
  const auto registered = control::ServerRegister(local.cluster(), volume).Read();
  if (registered.ok() && (!copy.ok() || registered->generation > copy->spec.generation)) {
    servers::SavedServer server{.volume = volume, .spec = *registered};
    RETURN_IF_ERROR(SaveServer(local.dir(), server));
    return server;
  }
  if (absl::IsNotFound(copy.status())) return registered.status();
  const bool is_outdated =
      copy.ok() &&
      (registered.ok() ? *registered != copy->spec : !absl::IsUnavailable(registered.status()));
  if (is_outdated) {
    RETURN_IF_ERROR(PublishServer(local, *copy));
  }
  return copy;
}

}  // namespace

absl::Status MigrateServers(LocalCluster& local) {
  if (local.record().legacy_servers.empty()) return absl::OkStatus();
  ClusterRecord record = local.record();
  for (const LegacyServer& old : record.legacy_servers) {
    ASSIGN_OR_RETURN(auto server, LoadServer(local.dir(), old.volume));
    ASSIGN_OR_RETURN(const auto engine, servers::EngineOf(server));
    ASSIGN_OR_RETURN(auto options, servers::SecretStore(local.dir().secrets_folder(), old.volume)
                                       .Conceal(*engine, old.options));
    server.spec.options = std::move(options);
    RETURN_IF_ERROR(SaveServer(local.dir(), server));
  }
  record.legacy_servers.clear();
  return local.Save(record);
}

absl::StatusOr<servers::SavedServer> SyncServer(LocalCluster& local, const std::string& volume) {
  RETURN_IF_ERROR(MigrateServers(local));
  ASSIGN_OR_RETURN(servers::SavedServer server, SyncWithRegister(local, volume));
  RETURN_IF_ERROR(
      LeaveOriginalDirectory(local, server, [&] { return CommitServer(local, server); }));
  return server;
}

absl::Status CommitServer(const LocalCluster& local, servers::SavedServer& server) {
  ++server.spec.generation;
  RETURN_IF_ERROR(SaveServer(local.dir(), server));
  RETURN_IF_ERROR(RecordServerHome(local.dir(), server.volume));
  endpoint::QueryEndpoint(local.dir().folder(),
                          server.volume);  // if it runs, it applies the spec now
  return PublishServer(local, server);
}

}  // namespace hexad::launcher
