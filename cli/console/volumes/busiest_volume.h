// Chooses the volume that a new page shows.
#pragma once

#include <string>

#include "launcher/launcher.h"

namespace hexad::console {

// The volume of a running benchmark, or else the one with the most commits in the last ten seconds.
// Ties go to a running database server, then to the cluster's main volume.
std::string BusiestVolume(const launcher::Launcher& local);

}  // namespace hexad::console
