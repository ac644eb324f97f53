// For `hexad mirror stop` and `hexad volume drop`.
#pragma once

#include <string>

#include "cli/session.h"

namespace hexad::cli {

// Removes this cluster from the mirror jobs of the volume's peers, if it has any. A peer that cannot
// be reached causes a warning. The caller then removes the local job, and reports its errors.
void LeavePeers(const Session& session, const std::string& volume);

}  // namespace hexad::cli
