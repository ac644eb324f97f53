// The part of `hexad recover` that deals with pages that no copy can read.
#pragma once

#include <vector>

#include "cli/verbs/verbs.h"
#include "launcher/recovery/lost_pages.h"

namespace hexad::cli {

using LostVolumes = std::vector<launcher::LostPages>;

// Finds them, and lists them for the user.
absl::StatusOr<LostVolumes> ShowLostPages(const Session& session, launcher::Launcher& launcher,
                                          launcher::ScanScope scope);

// Goes on after a volume that fails, and returns the first failure.
absl::Status ZeroLostPages(const Session& session, launcher::Launcher& launcher,
                           const LostVolumes& volumes);

// For a user who has not passed --unsafe.
process::Problem LostPagesProblem();

}  // namespace hexad::cli
