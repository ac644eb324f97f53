// Who changed a volume, and when.
#pragma once

#include <string>

#include "launcher/launcher.h"

namespace hexad::cli {

// Adds to what `hexad history` lists. A failure is only a warning, because the change has been made.
void RecordEvent(const launcher::Launcher& launcher, const std::string& volume,
                 const std::string& what);

}  // namespace hexad::cli
