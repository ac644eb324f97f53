// The channels to the nodes that the cluster file lists. Nodes are added to that file and removed
// from it while processes run (docs/internals/repair.md), so the directory reads it again. Each time, it also
// replaces channels that keep failing.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "compute/io/node_channel.h"
#include "topology/topology.h"

namespace hexad::compute {

// Thread-safe.
class NodeDirectory {
 public:
  using Channels = std::map<NodeId, std::shared_ptr<NodeChannel>>;

  static constexpr Duration kRefreshInterval = Duration::Seconds(1);

  NodeDirectory(const topology::Topology& topology, const proto::tls::Credentials* credentials);

  const proto::tls::Credentials* credentials() const { return credentials_; }  // null: plaintext

  // From now on, calls name this cluster as well as their node.
  void SetCluster(ClusterId cluster) { *cluster_ = cluster.value(); }

  Channels Known();
  // Reads the file again, if the topology came from one. While the file cannot be read, the known
  // nodes stay, and Find() tells the error.
  Channels Refresh();
  // Refresh(), at most once per interval.
  Channels Recent();
  // An unknown or failing node makes it read the file again, at most once per interval. NOT_FOUND.
  absl::StatusOr<std::shared_ptr<NodeChannel>> Find(const NodeId& node);

 private:
  void ReadFile() ABSL_LOCKS_EXCLUDED(mutex_);
  void UpdateChannels() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string file_;
  const proto::tls::Credentials* const credentials_;
  const std::shared_ptr<std::atomic<uint64_t>> cluster_ =
      std::make_shared<std::atomic<uint64_t>>(0);
  absl::Mutex reading_ ABSL_ACQUIRED_BEFORE(mutex_);  // an older text never follows a newer one
  absl::Mutex mutex_;
  std::vector<topology::TopologyNode> listed_ ABSL_GUARDED_BY(mutex_);
  Channels channels_ ABSL_GUARDED_BY(mutex_);
  Instant next_refresh_ ABSL_GUARDED_BY(mutex_);
  Instant next_search_ ABSL_GUARDED_BY(mutex_);
  absl::Status unreadable_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
