// DynamoDB's address, in the endpoint process. It leads to the compute that writes, and holds new
// connections during a failover.
#pragma once

#include <thread>

#include "absl/synchronization/mutex.h"
#include "launcher/cluster_dir.h"
#include "servers/endpoint/forwarder.h"

namespace hexad::launcher {

// Thread-safe.
class DynamodbRoute {
 public:
  DynamodbRoute(ClusterDir dir, endpoint::Forwarder& forwarder);

  // Takes over the record's addresses.
  void Apply(const ClusterDir& dir);

 private:
  ClusterDir CurrentDir();
  void FollowWriter(const std::stop_token& stop);

  endpoint::Endpoint endpoint_;
  absl::Mutex mutex_;
  ClusterDir dir_ ABSL_GUARDED_BY(mutex_);
  absl::Status listening_ ABSL_GUARDED_BY(mutex_);
  std::jthread follower_;
};

}  // namespace hexad::launcher
