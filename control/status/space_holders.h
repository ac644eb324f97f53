// Who or what holds a volume's disk space, and how to free it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "control/status/picture.h"

namespace hexad::control {

// Members keep log for peers that lack it, and for followers.
std::set<std::string> LogHolders(const VolumePicture& volume, const ClusterStatus& cluster);
std::set<std::string> ClonesOf(const SpaceUsage& usage, const ClusterStatus& cluster);
std::string HolderList(const std::set<std::string>& holders);  // " (a, b)", or empty

struct SpaceHolder {
  uint64_t bytes = 0;  // per copy
  std::string what;    // "history of main"
  std::string remedy;
};

// Nothing before the first sweep.
std::optional<SpaceHolder> LargestSpaceHolder(const ClusterStatus& cluster);

}  // namespace hexad::control
