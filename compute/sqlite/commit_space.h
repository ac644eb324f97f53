// Which SQL transactions may commit while the nodes' disks fill up (docs/guides/troubleshooting.md).
#pragma once

#include "absl/status/status.h"
#include "compute/engine.h"
#include "compute/pages/write_window.h"

namespace hexad::compute {

// RESOURCE_EXHAUSTED with kDiskSpacePayload if `mtr`, the sealed `window`, must be rolled back.
absl::Status CheckCommitSpace(const Volume& volume, const WriteWindow& window, const Mtr& mtr);

}  // namespace hexad::compute
