// A table's point-in-time recovery. All tables share the volume's history, so a table's period only ever
// lengthens that, and a table whose recovery is off can still be restored.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/site.h"

namespace hexad::dynamodb {

absl::StatusOr<std::string> DescribeContinuousBackups(const Request& request, Site& site);
// REQUIRES: no other call of it runs for this volume.
absl::StatusOr<std::string> UpdateContinuousBackups(const Request& request, Site& site);

}  // namespace hexad::dynamodb
