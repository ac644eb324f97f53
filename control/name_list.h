// The names of volumes, as nodes have them registered.
#pragma once

#include <cstdint>
#include <vector>

#include "control/admin_client.h"

namespace hexad::control {

// Asks these nodes, in pages; nullptr stands for one that is not asked. The highest accepted ballot
// that anybody shows wins; a name whose value is empty was dropped.
AdminClient::Names ReadNames(const std::vector<v1::NodeService::Stub*>& nodes, uint64_t cluster,
                             Millis timeout);

}  // namespace hexad::control
