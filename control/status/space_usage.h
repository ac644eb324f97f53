// Sums up what the nodes' sweeps have counted.
#pragma once

#include "control/admin_client.h"
#include "control/status/picture.h"

namespace hexad::control {

// Fills `picture.usage` and each volume's `held_by`. `descriptions` are in the order of `picture.nodes`.
void AddSpaceUsage(const AdminClient::Descriptions& descriptions, ClusterStatus& picture);

}  // namespace hexad::control
