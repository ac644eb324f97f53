// How the programs name their build to people.
#pragma once

#include <string>

#include "proto/release.h"

namespace hexad::proto {

// The abbreviated Git commit, with "-dirty" if tracked files differed from it, or "unknown".
// cmake/WriteCommit.cmake generates the definition.
const char* ThisCommit();

// "0.4.0 (1a2b3c4d)".
inline std::string VersionText() {
  return std::string(ThisRelease().version) + " (" + ThisCommit() + ")";
}

}  // namespace hexad::proto
