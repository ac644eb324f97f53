// Keeps a failed mount in place, so that programs get EIO instead of writing to the directory below.
//
// The placeholder is a small process that inherits the FUSE connection. hexad-mount can then exit with
// its error, and release its memory and its volume. launcher/machine/failed_mounts.cc reads the arguments:
//
//   hexad-mount --failed VOLUME DIRECTORY rw|ro REASON MOUNT_ID DEVICE
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "files/mount/fuse_mount.h"
#include "process/mount_table.h"

namespace hexad::compute::files {

inline constexpr char kPlaceholderFlag[] = "--failed";

// The descriptor of /dev/fuse reports no error. While that holds, the mount's device number is its own.
bool IsConnected(int connection);

absl::Status StartPlaceholder(int connection, const FusePlace& place,
                              const process::MountEntry& entry, const absl::Status& why);

// Returns the exit code once the directory is unmounted. SIGTERM and SIGINT unmount it.
int RunPlaceholder(const std::vector<std::string>& arguments);

}  // namespace hexad::compute::files
