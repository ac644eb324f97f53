// This release, and the levels that it speaks (docs/guides/upgrades.md).
//
// A level stands for one wire protocol and one set of stored formats. A cluster runs at one level,
// and every process writes at that level, whatever else it knows. A release speaks its own level and
// that of the previous release.
//
// A feature that needs more than the lowest level names its level here. docs/reference/formats.md says
// what each level stores.
#pragma once

#include <cstdint>

namespace hexad::proto {

// An older client would take a stale disk's value for a register that the others have deleted.
inline constexpr uint32_t kRegisterCompactionLevel = 4;
// An older compute would write to a snapshot, and drop the clone that a name is about to move to.
inline constexpr uint32_t kSnapshotLevel = 4;
// An older release would run the maximum of a range of replicas, and forget the minimum.
inline constexpr uint32_t kReplicaRangeLevel = 4;

struct Release {
  const char* version;
  uint32_t min_level;
  uint32_t max_level;

  bool Speaks(uint32_t level) const { return min_level <= level && level <= max_level; }
};

// Alone in its object file, so that tests/release can link the programs with another one.
Release ThisRelease();

}  // namespace hexad::proto
