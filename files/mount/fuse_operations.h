// What the kernel asks (libfuse's low-level operations), in the words of the file system.
//
// Nobody else changes the files while they are mounted: so the kernel keeps names, attributes and
// bytes for as long as it likes, and asks for each once. It keeps fcntl's locks and memory maps by
// itself, too.
#pragma once

#include "files/mount/fuse_request.h"

namespace hexad::compute::files {

// Their user data is a FuseContext*.
const fuse_lowlevel_ops& FuseOperations();

}  // namespace hexad::compute::files
