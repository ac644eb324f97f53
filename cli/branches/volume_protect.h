// hexad volume protect|unprotect NAME.
#pragma once

#include "cli/session.h"

namespace hexad::cli {

void AddVolumeProtect(CLI::App& volume, Session& session);

}  // namespace hexad::cli
