// DynamoDB's API of a cluster directory, for commands.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "compute/dynamodb/wire/api_client.h"
#include "launcher/cluster_dir.h"

namespace hexad::cli {

// Ctrl-C ends its calls.
absl::StatusOr<dynamodb::ApiClient> ConnectToTables(const launcher::ClusterDir& dir,
                                                    const std::string& volume);

// Returns an object.
absl::StatusOr<nlohmann::json> CallTables(dynamodb::ApiClient& api, std::string_view operation,
                                          const nlohmann::json& request);
// The same for a request that is safe to repeat. It lasts through a failover.
absl::StatusOr<nlohmann::json> CallPatiently(dynamodb::ApiClient& api, std::string_view operation,
                                             const std::string& body);

// CreateTable's request, from one, or from what DescribeTable returns. The server validates it.
nlohmann::json CreateRequestOf(nlohmann::json definition, const std::string& table);

}  // namespace hexad::cli
