// Lists the unhealthy copies in a ClusterHealth by node and volume.
#pragma once

#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

// Sorted by node, then by volume. REQUIRES: the cluster's health and volumes are filled in.
std::vector<UnhealthyCopy> ListUnhealthyCopies(const ClusterStatus& cluster);

}  // namespace hexad::control
