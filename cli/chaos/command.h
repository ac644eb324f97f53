// hexad chaos: a workload under faults on a temporary cluster, and a verdict (docs/guides/chaos.md).
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <string>
#include <vector>

#include "cli/console/command_runner.h"
#include "cli/session.h"

namespace hexad::cli {

using RunVerbIn =
    std::function<console::VerbEnd(const std::string& dir, const std::vector<std::string>& words)>;

void AddChaos(CLI::App& app, Session& session, const RunVerbIn& run_verb);

}  // namespace hexad::cli
