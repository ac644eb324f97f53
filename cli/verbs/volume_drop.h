// The subcommand `volume drop`, for a volume or for a timeline without a name.
#pragma once

#include "cli/verbs/verbs.h"

namespace hexad::cli {

void AddVolumeDrop(CLI::App& volume, Session& session);

}  // namespace hexad::cli
