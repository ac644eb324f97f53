// Lists the unhealthy copies in a ClusterHealth by node and volume.
#pragma once

#include <vector>

#include "launcher/picture.h"

namespace hexad::launcher {

// Sorted by node, then by volume. REQUIRES: the cluster's health and volumes are filled in.
std::vector<UnhealthyCopy> ListUnhealthyCopies(const ClusterPicture& cluster);

}  // namespace hexad::launcher
