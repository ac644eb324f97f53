// Relates volumes, snapshots and clones by volume id, because a move, a reset or an undrop gives a volume
// another timeline (docs/internals/forks.md, "Volume ids").
#pragma once

#include <cstdint>
#include <string>

#include "control/status/picture.h"

namespace hexad::control {

// Fills `picture.dropped`, and each volume's `snapshots` and `parent`.
void AddAncestry(ClusterStatus& picture);

// Also if it was cloned from a snapshot of `parent`, or before that moved.
bool IsCloneOf(const VolumePicture& clone, const VolumePicture& parent);

// Whose data a dropped timeline holds: "shop (earlier)", "shop (dropped)", or empty if that is unknown.
std::string FormerOwnerOf(uint64_t timeline, const ClusterStatus& cluster);

}  // namespace hexad::control
