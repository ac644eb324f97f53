// What uses each volume's disk space, for `hexad volume list`.
#pragma once

#include <ostream>

#include "control/status/picture.h"

namespace hexad::cli {

void PrintSpaceUsage(const control::ClusterStatus& cluster, bool colour, std::ostream& out);

}  // namespace hexad::cli
