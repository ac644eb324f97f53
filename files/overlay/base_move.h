// Moves the files of an overlay to a new base, while the standby uses them (docs/internals/replication.md).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "files/overlay/base.h"
#include "files/overlay/core/control_file.h"
#include "files/overlay/overlay_tree.h"

namespace hexad::compute::overlay {

struct BaseMove {
  std::shared_ptr<Base> base;
  Ino next_ino;       // the tree's, when the base was held
  WalLsn redo;        // of that base
  WalLsn first_redo;  // of the first base
  WalLsn message;     // inserted after the base was held, and replayed since
  std::string data_directory;
};

// Returns how many local blocks it has freed. After an error each file is on one of the bases, and
// a move to this base or a later one may follow. A deleted file that has inherited blocks keeps its
// base until it is closed. REQUIRES: no other move runs.
absl::StatusOr<uint64_t> MoveBase(OverlayTree& tree, const BaseMove& move);

absl::StatusOr<ControlFile> ReadControlFile(Base& base, const std::string& data_directory);

}  // namespace hexad::compute::overlay
