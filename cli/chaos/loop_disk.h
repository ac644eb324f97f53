// Disks whose power can be cut, so that only what was synced is left: for each node, ext4 in a file
// on a loop device. They need root. Their mounts are in a namespace of the calling thread and of
// what it starts, and go with the last of those processes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/launcher.h"

namespace hexad::chaos {

class LoopDisks {
 public:
  // Why there can be none here, or nullptr. The first call makes the mount namespace.
  static const char* Missing();

  // Moves the data of every node. Images are kept in `folder`. REQUIRES: !Missing(); all nodes are down.
  static absl::StatusOr<LoopDisks> Make(const launcher::Launcher& launcher,
                                        const std::string& folder, uint64_t bytes);
  LoopDisks(LoopDisks&&) = default;
  LoopDisks& operator=(LoopDisks&&) = delete;
  ~LoopDisks();

  // The power of all these nodes goes at once, and comes back. They are down then.
  absl::Status CutPower(launcher::Launcher& launcher, const launcher::ProcessNames& nodes) const;

 private:
  struct Disk {
    std::string mount_point;
    std::string image;
  };

  LoopDisks() = default;

  std::map<std::string, Disk> disks_;  // by node
};

// Moves all that is in one directory into another, which may be on another disk, and syncs it there.
absl::Status MoveContents(const std::string& from, const std::string& to);

}  // namespace hexad::chaos
