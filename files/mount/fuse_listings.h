// The kernel's requests for a folder's entries, with or without their attributes.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Sets the handlers of these requests in `ops`.
void AddListingOperations(fuse_lowlevel_ops& ops);

}  // namespace hexad::compute::files
