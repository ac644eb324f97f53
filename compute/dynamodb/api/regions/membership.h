// Hexad's own operations that list and change the regions of global tables.
//
// Every region of a table has all the others as peers. A new one is first added at each of those, so
// that they keep their changes for it, and then copies one of them, its seed, into an empty table.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/plan.h"

namespace hexad::dynamodb {

inline constexpr std::string_view kNotPairedError = "ReplicaNotFoundException";

// What HexadReadChanges needs in order to continue, as a JSON object.
std::string CursorOf(const Table& table, const PeerRegion& peer);

absl::StatusOr<Plan> PlanListPairings(const Request& request);
// Replaces the peers, if they still are `Before`. Without any, the table is no longer paired.
absl::StatusOr<Plan> PlanSetPeers(const Request& request);

}  // namespace hexad::dynamodb
