#include "cli/mirror/mirror_server.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "cli/report.h"
#include "control/callers.h"
#include "control/volume_policy.h"
#include "launcher/machine/ports.h"
#include "launcher/servers/stopped_servers.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "servers/engines/secret_store.h"
#include "servers/reports/server_wait.h"
#include "servers/server_process.h"
#include "servers/settings/init_scripts.h"

namespace hexad::cli {
namespace {

using servers::SecretStore;

// If the primary's secrets are out of reach, the references stay. The server then refuses to start
// instead of dropping a password.
absl::StatusOr<std::vector<std::string>> LocalOptionsOf(const launcher::Launcher& launcher,
                                                        const Region& primary,
                                                        const servers::SavedServer& theirs) {
  ASSIGN_OR_RETURN(const auto engine, servers::EngineOf(theirs));
  const std::string& volume = theirs.volume;
  const SecretStore own(launcher.dir().secrets_folder(), volume);
  const SecretStore source =
      primary.jobs.is_local() ? SecretStore(primary.jobs.dir()->secrets_folder(), volume) : own;
  const auto revealed = source.Reveal(*engine, theirs.spec.options);
  if (revealed.ok() && *revealed == theirs.spec.options) return theirs.spec.options;
  if (launcher.record().on_hosts()) {
    std::cerr << "warning: server options that may hold a password are not copied to hosts; set "
                 "them in the server's own configuration (docs/guides/databases.md, Settings)\n";
    return theirs.spec.options;
  }
  if (revealed.ok()) return *revealed;
  std::cerr << "warning: the server cannot start here until you copy the directory secrets/"
            << volume << " of " << primary.label() << " into " << launcher.dir().secrets_folder()
            << ": it holds the options that may contain a password\n";
  return theirs.spec.options;
}

absl::StatusOr<std::optional<StartedServer>> StartSavedServer(launcher::Launcher& launcher,
                                                              const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  const auto spec = launcher::FindServerSpec(launcher, volume);
  if (arguments.no_server || absl::IsNotFound(spec.status())) return std::nullopt;
  if (!spec.ok()) return spec.status();
  ASSIGN_OR_RETURN(const auto engine, servers::EngineOf({.volume = volume, .spec = *spec}));
  servers::ServerRequest request{.engine = spec->engine, .volume = volume, .port = arguments.port};
  const bool is_down = launcher::HasServer(launcher.dir(), volume) &&  // on this machine
                       launcher.StateOf(volume) == launcher::ProcessState::kDown;
  const bool has_endpoint = !spec->stopped && spec->endpoint.exists();  // which holds the port
  if (!request.port && is_down && !has_endpoint && spec->port != 0 &&
      !launcher::PortIsFree(spec->port)) {
    launcher.options().say(absl::StrCat("port ", spec->port, " is in use; choosing another one"));
    request.port = 0;
  }
  ASSIGN_OR_RETURN(const auto server, launcher::Serve(launcher, request));
  return StartedServer{spec->engine, engine->title, server.address, server.connect};
}

}  // namespace

absl::Status CopyServerSettings(launcher::Launcher& launcher, const Region& primary,
                                const std::string& volume) {
  auto theirs = control::ServerRegister(primary.jobs.cluster(), volume).Read();
  const absl::Status found =
      theirs.ok() ? control::CheckOwnsSettings(primary.jobs.cluster(), volume, theirs->volume_id)
                  : theirs.status();
  if (!found.ok()) return absl::IsNotFound(found) ? absl::OkStatus() : found;
  ASSIGN_OR_RETURN(auto options,
                   LocalOptionsOf(launcher, primary, {.volume = volume, .spec = *theirs}));
  theirs->options = std::move(options);
  theirs->origin.clear();  // these are volumes of the other cluster
  theirs->volume_id = theirs->cloning_from = {};
  ASSIGN_OR_RETURN(const auto scripts,
                   servers::ReadInitScripts(primary.jobs.cluster(), volume, *theirs));
  servers::SavedServer ours{volume, *theirs};
  ASSIGN_OR_RETURN(const auto warnings, launcher::SaveServerWithScripts(launcher, ours, scripts));
  for (const std::string& warning : warnings) std::cerr << "warning: " << warning << "\n";
  return absl::OkStatus();
}

absl::StatusOr<std::optional<StartedServer>> StartPrimaryServer(launcher::Launcher& launcher,
                                                                const MirrorArguments& arguments,
                                                                const std::string& label) {
  const std::string outcome = label + " is the primary";
  const std::string again = process::Command({"mirror", "switch", arguments.volume});
  const std::string interrupted =
      absl::StrCat("interrupted; ", outcome, ".  To start its server: ", again);
  const InterruptMessage message(interrupted);
  auto server = StartSavedServer(launcher, arguments);
  if (server.ok()) return server;
  if (Interrupted()) return absl::CancelledError(interrupted);
  const std::string next = process::ProblemOf(server.status()).next;
  return process::Failed(server.status().code(),
                         {outcome + ", but its server did not start", ReasonOf(server.status()),
                          next.empty() ? again : next});
}

void ShowServer(const Session& session, const std::optional<StartedServer>& server) {
  if (server) session.Say("Connect:  " + server->connect);
  if (!session.json) return;
  nlohmann::ordered_json json;
  if (server) {
    json = {{"engine", server->engine}, {"address", server->address}, {"connect", server->connect}};
  }
  session.Add("server", json);
}

void ShowWhatIsMissing(const Session& session, const Region& local, const std::string& volume) {
  const bool has_backup = local.jobs.Read({control::JobKind::kBackup, volume}).ok();
  if (session.json) session.Add("has_backup", has_backup);
  if (!has_backup) {
    session.Say(absl::StrCat(volume, " has no backup in ", local.label(), ". To start one: ",
                             process::Command({"backup", "start", volume, "URL"})));
  }
  const auto server = control::ServerRegister(local.jobs.cluster(), volume).Read();
  if (server.ok() && !server->endpoint.exists()) {
    session.Say(absl::StrCat("A pool, replicas and --pause-after are not copied. To add them: ",
                             process::Command({server->engine, volume, "--help"})));
  }
}

absl::StatusOr<bool> RemoteServer::RequestStop() {
  const absl::MutexLock lock(&mutex_);
  auto spec = register_.Read();
  if (absl::IsNotFound(spec.status())) return false;
  if (spec.ok() && !std::exchange(spec->stopped, true)) {
    was_running_ = true;  // first: a write that fails may still take effect
    spec = register_.Advance(*spec);
  }
  if (!spec.ok()) return spec.status();
  return true;
}

absl::StatusOr<bool> RemoteServer::IsMounted() const {
  ASSIGN_OR_RETURN(const auto callers,
                   control::ListCallers(region_.jobs.cluster(), process::Millis(2'000)));
  return std::ranges::any_of(callers, [this](const proto::Caller& caller) {
    return caller.kind == proto::kMountCaller && caller.volume == volume_ && caller.connected;
  });
}

absl::Status RemoteServer::Stop() {
  constexpr process::Millis kTimeout{60'000};  // a supervisor kills its server after 30 s
  ASSIGN_OR_RETURN(const auto has_server, RequestStop());
  if (has_server)
    region_.jobs.cluster().progress().say("stopping the server of " + region_.label());
  if (has_server && !region_.jobs.is_local()) {
    RETURN_IF_ERROR(servers::AwaitNoServer(region_.jobs.cluster(), volume_));
  }
  const std::string where = absl::StrCat("volume ", volume_, " of ", region_.label());
  return process::WaitUntil(
      {where + " to be unmounted", kTimeout, "stop its server or mount there", Interrupted},
      [&]() -> absl::StatusOr<bool> {
        ASSIGN_OR_RETURN(const auto is_mounted, IsMounted());
        if (!is_mounted || has_server) return !is_mounted;
        return process::Refused(
            {where + " is mounted", "its unsynced writes would be lost", "unmount it there"});
      });
}

absl::Status RemoteServer::Resume() {
  const absl::MutexLock lock(&mutex_);
  if (!std::exchange(was_running_, false)) return absl::OkStatus();
  auto spec = register_.Read();
  if (spec.ok() && std::exchange(spec->stopped, false)) spec = register_.Advance(*spec);
  return spec.status();
}

}  // namespace hexad::cli
