// The reader address of the SQL replicas, in the endpoint process. A thread checks their health, and
// offers those that serve, or else the writer.
#pragma once

#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "launcher/cluster_dir.h"
#include "servers/endpoint/forwarder.h"
#include "servers/endpoint/link.h"

namespace hexad::launcher {

// Thread-safe.
class SqlReaders {
 public:
  SqlReaders(ClusterDir dir, endpoint::Forwarder& forwarder);

  // Takes over the record's replicas and reader address.
  void Apply(const ClusterDir& dir);
  endpoint::EndpointReport Report();

 private:
  void CheckHealth(const std::stop_token& stop);
  void Offer(const endpoint::Backend& backend);

  endpoint::Endpoint endpoint_;
  absl::Mutex mutex_;
  ClusterDir dir_ ABSL_GUARDED_BY(mutex_);
  absl::Status listening_ ABSL_GUARDED_BY(mutex_);
  std::jthread checker_;
};

}  // namespace hexad::launcher
