// The layout of --help: subcommands grouped by task, each with examples.
#pragma once

#include <CLI/App.hpp>

namespace hexad::cli {

// REQUIRES: `app` has no subcommands yet. They inherit the layout when they are added.
void UseGroupedHelp(CLI::App& app);

}  // namespace hexad::cli
