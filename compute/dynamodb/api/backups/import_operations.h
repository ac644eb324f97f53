// Hexad's own operations for `hexad dynamodb import`. Both return the table's ItemCount, which is
// where the export continues. So they can be repeated after any failure.
#pragma once

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

// Creates the table, or finds the unfinished import of the same Source.
absl::StatusOr<Plan> PlanBeginImport(const Request& request);
// Adds some of the items, if Offset is the count. It stops before an invalid one, and reports that
// once it is the first. Without items it completes the table, and with Abandon it deletes it.
absl::StatusOr<Plan> PlanImportItems(const Request& request);

}  // namespace hexad::dynamodb
