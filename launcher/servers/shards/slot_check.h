// Asks the shards of a Redis Cluster whether they agree about their slots.
#pragma once

#include <vector>

#include "launcher/servers/servers.h"

namespace hexad::launcher {

// Waits until each shard takes writes and reaches all others. It warns of slots that are still moving,
// and of a shard that rejects the login.
absl::Status AwaitSlots(const Launcher& launcher,
                        const std::vector<servers::RunningServer>& shards);

}  // namespace hexad::launcher
