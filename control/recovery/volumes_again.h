// The last part of a recovery, once every PG has whole members again: volumes are cut, registers are
// decided in the new cluster, and each volume that may lack commits is opened once.
#pragma once

#include "absl/status/status.h"
#include "control/recovery/recovery.h"
#include "launcher/launcher.h"

namespace hexad::launcher::recovery {

// May be repeated. A volume that can never open is a trouble in `outcome`, and blocks no other one.
absl::Status BringVolumesBack(Launcher& launcher, Outcome& outcome);

}  // namespace hexad::launcher::recovery
