// Keeps the passwords and login rules that a local branch has in its data, for after its reset
// (servers/engines/scripts/logins.sh). On hosts, each start sets the superuser's password and the rules.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/launcher.h"
#include "launcher/server_files.h"

namespace hexad::launcher {

// After an error the data must stay. REQUIRES: the server is stopped.
absl::Status SaveBranchLogins(const Launcher& launcher, servers::SavedServer server);

// Whether the branch did not admit everybody when they were saved.
bool HasSavedLoginRules(const Launcher& launcher, const std::string& volume);

}  // namespace hexad::launcher
