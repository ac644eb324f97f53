// DynamoDB's API in hexad-compute (docs/internals/dynamodb.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/cluster_nodes.h"
#include "compute/server/open_volumes.h"
#include "compute/server/replica_volumes.h"
#include "process/metrics/metrics_server.h"

namespace hexad::dynamodb {

struct ServerOptions {
  std::string address;
  std::string keys_file;
  std::string tls_dir;
  // Where the writer may be. If empty: on the hosts of `computes_file`, at this server's port.
  std::vector<std::string> writers;
  std::string computes_file;
};

struct VolumeSource {
  std::shared_ptr<const compute::ClusterNodes> nodes;
  // Exactly one is set.
  compute::OpenVolumes* opened = nullptr;
  compute::ReplicaVolumes* followed = nullptr;
};

// Its destructor waits for the requests under way, so close the volumes first.
class Server {
 public:
  // Null if the options have no address.
  static absl::StatusOr<std::unique_ptr<Server>> Start(const ServerOptions& options,
                                                       const VolumeSource& volumes,
                                                       metrics::MetricsServer& metrics);
  virtual ~Server() = default;
};

}  // namespace hexad::dynamodb
