// The second table of `hexad volume list`: what uses each volume's disk space.
#pragma once

#include <ostream>

#include "control/status/picture.h"

namespace hexad::cli {

void PrintSpaceUsage(const control::ClusterPicture& cluster, bool colour, std::ostream& out);

}  // namespace hexad::cli
