// What the register "name/<volume>" holds, and the only ways in which it changes
// (docs/internals/forks.md, "Taking a name away"). Pure: the register itself is compute/io/register_client.h.
//
//   empty --MarkFreeName--> free --compaction--> empty
//   free --RegisterVolume--> a volume's --FreeName--> free
//   a volume's --ChangePolicy, RecordBacktrackTime--> the same volume's
//   a volume's --MoveName--> the same volume's, on another timeline
//   free or a volume's --TakeNameFrom--> the same, but no more as it was
//
// A name that is free again is never free in the same way: each time it says with a new random
// number from whom it was taken. So a creator, who must find the name exactly as it was
// before the volume was made, finds out about anything that happened to it meanwhile.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "compute/repair/catalog.h"

namespace hexad::compute {

// Nobody's: nullopt. DATA_LOSS if the value makes no sense.
absl::StatusOr<std::optional<VolumeEntry>> DecodeName(const std::string& name,
                                                      const std::string& value);
std::string EncodeEntry(const VolumeEntry& entry);

// Each: given what the register holds now, what it shall hold, or why not. Given what it made of it
// itself, it leaves it so. `random` is another number each time.

// ALREADY_EXISTS if it is somebody else's. UNAVAILABLE if it is not as MarkFreeName left it `before` the
// volume was made: then somebody may have dropped the volume.
absl::StatusOr<std::string> RegisterVolume(const std::string& now, const std::string& before,
                                           const VolumeEntry& entry);
// Gives the name of timeline `entry.policy.moved_from` to `entry`. The volume keeps its policy, apart from
// what `entry` says about the move. PERMISSION_DENIED if it is protected. UNAVAILABLE if it was dropped,
// moved or fenced since `before`, or if its `uses` are no longer those in `entry`.
absl::StatusOr<std::string> MoveName(const std::string& now, const std::string& before,
                                     VolumeEntry entry);

}  // namespace hexad::compute
