// `hexad doctor` for a local cluster: control/status/problems.h, and what only this machine can
// see, such as logs, ports and limits. Nothing here changes anything.
#pragma once

#include "control/status/problems.h"
#include "launcher/launcher.h"

namespace hexad::cli {

control::Problems Examine(launcher::Launcher& launcher);

// These also serve a cluster on hosts.
void CheckStrays(const launcher::Launcher& launcher, control::Problems& problems);
// Gives copies that are catching up a moment.
control::ClusterStatus LookForDoctor(const launcher::Launcher& launcher);

}  // namespace hexad::cli
