// `hexad-mount --overlay`: a writable, throw-away view of a snapshot (docs/internals/replication.md).
#pragma once

#include <signal.h>

#include <string>

#include "files/mount/fuse_mount.h"
#include "files/mount/opened_volume.h"
#include "files/mount/owned_command.h"
#include "files/mount/serving.h"

namespace hexad::compute::overlay {

struct OverlaySpec {
  files::OpenSpec open;
  files::FusePlace place;
  std::string directory;
  std::string data_directory;  // PostgreSQL's, relative to the volume's root
  bool has_command = false;
};

// Returns when the command has exited, after deleting the overlay. The process must then exit.
// REQUIRES: `signals` are blocked.
files::Ending ServeOverlay(const OverlaySpec& spec, files::OwnedCommand& command,
                           const sigset_t& signals);

}  // namespace hexad::compute::overlay
