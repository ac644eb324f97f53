#include "launcher/servers/options/branch_logins.h"

#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "launcher/servers/local_server.h"

namespace hexad::launcher {

absl::Status SaveBranchLogins(const Launcher& launcher, servers::SavedServer server) {
  if (launcher.record().on_hosts() || server.spec.port == 0) return absl::OkStatus();
  server.spec.upgrade = {};
  absl::Status saved = RunRecipeTask(launcher, server, "save-logins");
  if (saved.ok()) return saved;
  const process::Problem cause = process::ProblemOf(saved);
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("volume ", server.volume,
                    " is stopped but not reset, because its passwords cannot be read"),
       cause.why.empty() ? cause.what : cause.why,
       absl::StrCat("repair it, or do without them: ",
                    process::Command({"volume", "drop", server.volume, "--force"}),
                    ", and clone it again")});
}

bool HasSavedLoginRules(const Launcher& launcher, const std::string& volume) {
  return access((launcher.dir().server_folder(volume) + "/recipe/logins/closed").c_str(), F_OK) ==
         0;
}

}  // namespace hexad::launcher
