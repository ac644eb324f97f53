// Finds a shard that has become a Redis replica, as after CLUSTER REPLICATE. It can take no slot.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "process/messages/explain.h"
#include "servers/commands/server_request.h"
#include "servers/core/server_report.h"
#include "servers/engines/serve_script.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

absl::StatusOr<PrimaryAccess> AccessToShard(const std::string& secrets_folder,
                                            const RunningServer& shard);

// Nothing also if the shard does not say; the callers' other checks report that.
std::optional<process::Problem> FindDemotedShard(const std::string& volume,
                                                 const absl::StatusOr<PrimaryAccess>& access);

// The same, for the doctor of hosts. It runs on the shard's host.
ServerFindings InspectHostShard(const Serving& serving);

}  // namespace hexad::servers
