// What "GET /" tells `hexad status`.
#pragma once

#include <string>

#include "compute/dynamodb/server/table_volumes.h"
#include "compute/dynamodb/server/traffic.h"
#include "compute/dynamodb/wire/access_keys.h"

namespace hexad::dynamodb {

// Reads and describes each open volume that `key` may read. Blocks.
std::string DescribeVolumes(TableVolumes& volumes, Traffic& traffic, const AccessKey& key);

}  // namespace hexad::dynamodb
