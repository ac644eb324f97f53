// Where a local cluster serves DynamoDB's API.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"

namespace hexad::launcher {

// Of a compute, or of kEndpoint, which leads to the writer. Empty if there is none.
std::string DynamodbAddressOf(const ClusterRecord& record, const std::string& process);
// Gives each of these processes an address, unless it has one.
absl::Status AssignDynamodbAddresses(ClusterRecord& record);

}  // namespace hexad::launcher
