// Where a cluster serves DynamoDB's API, and how its administrator calls it.
#pragma once

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/dynamodb/wire/api_client.h"
#include "launcher/cluster_dir.h"
#include "launcher/cluster_record.h"

namespace hexad::launcher {

inline constexpr char kDynamodbKeysFile[] = "dynamodb.keys";

bool ServesDynamodb(const ClusterRecord& record);
std::string DynamodbKeysFileOf(const ClusterDir& dir);
// With one key, which may write every volume.
absl::Status CreateDynamodbKeysIfMissing(const ClusterDir& dir);
// The id and secret of a key that may write every volume.
absl::StatusOr<std::pair<std::string, std::string>> AdminAccessKey(const ClusterDir& dir);
absl::StatusOr<dynamodb::ApiAccess> DynamodbAccessOf(const ClusterDir& dir);
// Fails if a local cluster's endpoint is down, because another cluster may have its port.
absl::StatusOr<dynamodb::ApiAccess> LiveDynamodbAccessOf(const ClusterDir& dir);

// Of a local compute or replica, or of kEndpoint, which leads to the writer. Empty if there is none.
std::string DynamodbAddressOf(const ClusterRecord& record, const std::string& process);
// Gives each of these processes an address, unless it has one. Replicas get the ports that are left.
absl::Status AssignDynamodbAddresses(ClusterRecord& record);

bool IsWildcardHost(const std::string& host);
// Where this machine reaches the listener.
std::string OwnAddressOf(const TablesListener& listener);

}  // namespace hexad::launcher
