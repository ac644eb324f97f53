// The kernel's requests about the attributes of a file, and about the file system's free space.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Sets the handlers of these requests in `ops`.
void AddAttributeOperations(fuse_lowlevel_ops& ops);

}  // namespace hexad::compute::files
