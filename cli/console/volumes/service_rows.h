// What runs on a volume besides its storage nodes: its server, replicas, backup and mirror.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "control/status/picture.h"
#include "launcher/cluster_dir.h"

namespace hexad::console {

// [{kind, name, state, bad, address, detail}]. `kind` is server, standby, readers, replica, backup or mirror.
// There is always a row for the backup, whose state is "none" if the volume has no backup.
nlohmann::ordered_json ServiceRows(const control::VolumePicture& volume,
                                   const control::ClusterStatus& cluster);

// The engine that a clone has inherited from its parent. Empty if the volume is not a clone or has no
// server, and in a cluster on hosts.
std::string CloneEngine(const launcher::ClusterDir& dir, const control::VolumePicture& volume);

// Of its DynamoDB tables, as `hexad dynamodb top --json` lists them.
nlohmann::ordered_json HotKeysOf(const control::VolumePicture& volume);

}  // namespace hexad::console
