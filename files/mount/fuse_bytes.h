// The kernel's requests about a file's bytes: read, write, sync, close, allocate, seek.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Sets the handlers of these requests in `ops`.
void AddByteOperations(fuse_lowlevel_ops& ops);

}  // namespace hexad::compute::files
