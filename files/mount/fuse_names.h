// The kernel's requests about names: look up, forget, make, link, remove, rename.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Sets the handlers of these requests in `ops`.
void AddNameOperations(fuse_lowlevel_ops& ops);

// Makes symlink() to an absolute path fail with EPERM. Database servers use such links to put tables
// outside the volume.
void RefuseAbsoluteLinks(fuse_lowlevel_ops& ops);

}  // namespace hexad::compute::files
