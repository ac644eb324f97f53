// For `hexad mirror stop` and `hexad volume drop`.
#pragma once

#include "cli/session.h"
#include "control/jobs/job.h"

namespace hexad::cli {

// Removes this cluster from the mirror jobs of the job's peers, if it has any. A peer that cannot
// be reached causes a warning. The caller then removes the local job, and reports its errors.
void LeavePeers(const Session& session, const control::JobSpec& job);

}  // namespace hexad::cli
