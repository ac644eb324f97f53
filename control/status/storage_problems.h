// The part of problems.h that comes from the health survey.
#pragma once

#include <string>

#include "control/status/picture.h"

namespace hexad::control {

// Adds those of Topic::kStorage.
void CheckStorage(const ClusterStatus& cluster, Problems& problems);

// What to do when a quorum is lost.
std::string RestoreOrRecover();

}  // namespace hexad::control
