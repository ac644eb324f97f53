// The handler of ioctls.h.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Makes the session scan files, if its volume can.
void EnableScans(FuseContext& context, fuse_lowlevel_ops& ops);

}  // namespace hexad::compute::files
