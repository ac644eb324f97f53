// What is mounted, as people write it: VOLUME, or VOLUME@WHEN for the past.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "launcher/mounts.h"

namespace hexad::cli {

// Wrong usage, or OUT_OF_RANGE with what the volume can go back to. The folder is left open.
absl::StatusOr<launcher::MountSpec> ParseMountTarget(launcher::Launcher& launcher,
                                                     const std::string& volume,
                                                     const std::string& when);

}  // namespace hexad::cli
