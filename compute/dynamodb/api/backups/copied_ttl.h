// A restore and a clone of the past start with TTL off. Otherwise the items that somebody wants back would
// expire again within a second.
//
// The command that makes such a volume cannot do it, because the compute may open the volume first. So
// the volume's policy has the time of the copy, and the catalog has the last such time that was handled.
#pragma once

#include "absl/status/status.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

// Does it once for each copy. Call it before anything expires, and before TTL is shown or changed.
absl::Status DisableCopiedTtl(Site& site);

}  // namespace hexad::dynamodb
