// This release, and the levels that it speaks (docs/guides/upgrades.md).
//
// A level stands for one wire protocol and one set of stored formats. A cluster runs at one level,
// and every process writes at that level, whatever else it knows. A release speaks its own level and
// at least the previous one.
//
// That guide lists what each level adds, and docs/reference/formats.md what it stores.
#pragma once

#include <cstdint>

namespace hexad::proto {

// Also the level of programs and directories from before levels.
inline constexpr uint32_t kFirstLevel = 1;

struct Release {
  const char* version;
  uint32_t min_level;
  uint32_t max_level;

  bool Speaks(uint32_t level) const { return min_level <= level && level <= max_level; }
};

// Alone in its object file, so that tests/release can link the programs with another one.
Release ThisRelease();

}  // namespace hexad::proto
