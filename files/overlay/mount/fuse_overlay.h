// Serves an overlay to the kernel. A handler blocks its thread while it reads the base.
#pragma once

#include <string>

#include "files/mount/fuse_mount.h"
#include "files/overlay/overlay_tree.h"

namespace hexad::compute::overlay {

struct OverlayContext {
  OverlayTree& tree;
  std::string directory;  // whose free space the mount reports
};

// `context` must live until the process exits.
files::FuseHandlers OverlayHandlers(OverlayContext& context);

}  // namespace hexad::compute::overlay
