// Checks new options with the programs and files of a server that is running, at any site, and has the
// server reload them if it can (servers/engines/scripts/options.sh). It never stops the server.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "servers/engines/serve_script.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

struct RunningOptions {
  Serving serving;  // of the server, with the new options
  pid_t mount = 0;
  std::vector<std::string> repeated = {};  // to apply even if they have not changed
  bool may_reload = true;
};

struct OptionResult {
  OptionState state = OptionState::kPending;
  absl::Status problem = {};  // the refusal; with kNeedRestart, why the check did not finish
};

// Blocks for 30 s at most. After kNeedRestart, the server may have some of the new options.
OptionResult ChangeRunningOptions(const Engine& engine, RunningOptions change);

// "PostgreSQL 15.18", as of the last start. Empty if there was none, or by an older release.
std::string RecipeVersion(const std::string& recipe_dir);

}  // namespace hexad::servers
