// The kernel's table of mounts. Unlike a listing or stat(), which may come from the kernel's cache, it
// shows whose mount is at a path.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace hexad::process {

// The kernel reuses `id` and `device` after an unmount.
struct MountEntry {
  int id = 0;
  int parent = 0;
  dev_t device = 0;
  std::string path;
  std::string type;
  std::string source;  // of a Hexad mount: its volume

  bool is_hexad() const { return type == "fuse.hexad"; }
};

class MountTable {
 public:
  explicit MountTable(const std::string& mountinfo);
  // Of a process's mount namespace; 0 is this process. Empty if the process is gone.
  static MountTable Of(pid_t pid = 0);

  // The topmost mount at this canonical path.
  std::optional<MountEntry> At(const std::string& path) const;
  std::optional<MountEntry> Find(int id, dev_t device) const;

 private:
  std::vector<MountEntry> entries_;
};

// statfs(), which FUSE never caches, shows that the mount's process has died or returns EIO. Blocks
// while that process is paused.
bool HasFailed(const std::string& mount_point);

// Detaches this FUSE mount and no other. OK if it is gone already.
absl::Status DetachMount(int id, dev_t device);

// Detaches the failed Hexad mounts at this canonical path, if there are any.
absl::Status DetachFailedMounts(const std::string& path);

}  // namespace hexad::process
