// DynamoDB's addresses, in the endpoint process. They lead to the compute that writes, and hold new
// connections during a failover.
#pragma once

#include <optional>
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

  // Without a writer, they hold their clients.
  void Lead(const std::optional<endpoint::Backend>& writer, bool is_new);

  endpoint::Forwarder& forwarder_;
  absl::Mutex mutex_;
  ClusterDir dir_ ABSL_GUARDED_BY(mutex_);
  endpoint::Endpoint own_ ABSL_GUARDED_BY(mutex_);
  // Of --listen. A change of its settings disconnects its clients.
  std::optional<endpoint::Endpoint> shared_ ABSL_GUARDED_BY(mutex_);
  absl::Status listening_ ABSL_GUARDED_BY(mutex_);
  std::jthread follower_;
};

}  // namespace hexad::launcher
