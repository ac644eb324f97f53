// Which read points and pages a volume has. Both functions return OUT_OF_RANGE for the others.
#pragma once

#include "absl/status/status.h"
#include "compute/core/volume_core.h"

namespace hexad::compute {

absl::Status CheckOnHistory(const VolumeCore& core, Lsn read_point);
absl::Status CheckInVolume(const VolumeCore& core, PageNo page);

}  // namespace hexad::compute
