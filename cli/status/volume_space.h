// What uses each volume's disk space, for `hexad volume list` and `hexad doctor`.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "control/status/picture.h"

namespace hexad::cli {

struct SpaceHolder {
  uint64_t bytes = 0;  // per copy
  std::string what;    // "history of main"
  std::string remedy;
};

// Nothing before the first sweep.
std::optional<SpaceHolder> LargestSpaceHolder(const control::ClusterStatus& cluster);

void PrintSpaceUsage(const control::ClusterStatus& cluster, bool colour, std::ostream& out);

}  // namespace hexad::cli
