// The subcommands for snapshots, dropped volumes and bisection (docs/guides/time-travel.md).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/console/command_runner.h"
#include "cli/session.h"

namespace hexad::cli {

void AddSnapshot(CLI::App& app, Session& session);
void AddVolumeUndrop(CLI::App& volume, Session& session);

using RunSubcommand =
    std::function<console::VerbEnd(const std::string& dir, const std::vector<std::string>& words)>;
void AddBisect(CLI::App& app, Session& session, const RunSubcommand& run);

}  // namespace hexad::cli
