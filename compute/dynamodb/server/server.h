// DynamoDB's API in hexad-compute (docs/internals/dynamodb.md).
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "compute/server/open_volumes.h"
#include "metrics/metrics_server.h"

namespace hexad::dynamodb {

// Its destructor waits for the requests under way, so close the volumes first.
class Server {
 public:
  static absl::StatusOr<std::unique_ptr<Server>> Start(const std::string& address,
                                                       compute::OpenVolumes& volumes,
                                                       metrics::MetricsServer& metrics);
  virtual ~Server() = default;
};

}  // namespace hexad::dynamodb
