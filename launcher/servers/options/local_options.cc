#include "launcher/servers/options/local_options.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/server_status.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/server_specs.h"
#include "process/status_macros.h"
#include "servers/commands/endpoint_change.h"
#include "servers/engines/secret_store.h"
#include "servers/options/running_options.h"

namespace hexad::launcher {

pid_t ServingMount(const ClusterDir& dir, const std::string& volume,
                   const control::ServerSpec& spec) {
  const servers::ServerView view = LocalViewOf(dir, {volume, spec});
  return !spec.stopped && ServesSpec(view) ? view.mount.pid : 0;
}

absl::StatusOr<bool> TryLocalOptions(const LocalCluster& local, const control::ServerSpec& before,
                                     servers::SavedServer& after, const LocalOptionChange& change) {
  const ClusterDir& dir = local.dir();
  const pid_t mount = ServingMount(dir, after.volume, before);
  if (mount == 0) return false;
  control::ServerSpec reloaded = before;
  reloaded.options = after.spec.options;
  control::ServerSpec adjusted = after.spec;
  servers::SkipRestartIfPossible(reloaded, adjusted);
  ASSIGN_OR_RETURN(const servers::Engine* engine, servers::EngineOf(after));
  servers::RunningOptions running{
      .serving = ServingOf(dir, *engine, after),
      .mount = mount,
      .repeated = change.repeated,
      .may_reload = !change.restarts && adjusted.adjusted_in > before.generation};
  ASSIGN_OR_RETURN(
      running.serving.options,
      servers::SecretStore(dir.secrets_folder(), after.volume).Reveal(*engine, after.spec.options));
  const servers::OptionResult result = servers::ChangeRunningOptions(*engine, std::move(running));
  if (result.state == servers::OptionState::kRefused) return result.problem;
  if (local.options().interrupted() && result.state != servers::OptionState::kApplied)
    return absl::CancelledError("interrupted");
  if (!result.problem.ok()) local.options().say(std::string(result.problem.message()));
  if (result.state != servers::OptionState::kApplied) return false;
  after.spec = adjusted;
  RETURN_IF_ERROR(CommitServer(local, after));
  // A server that has crashed since may have started again with the previous options.
  if (ServingMount(dir, after.volume, after.spec) != mount) return false;
  local.options().say(engine->title + " has the new options, without a restart");
  return true;
}

}  // namespace hexad::launcher
