// hexad runner.
#pragma once

#include "cli/session.h"

namespace hexad::cli {

void AddRunner(CLI::App& app, Session& session);

}  // namespace hexad::cli
