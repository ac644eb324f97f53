// hexad dynamodb, which serves the API and prints its clients' environment, and its subcommands.
#pragma once

#include <CLI/App.hpp>

#include "cli/session.h"

namespace hexad::cli {

void AddDynamodb(CLI::App& app, Session& session);

}  // namespace hexad::cli
