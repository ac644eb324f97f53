// The channels to the nodes that the cluster file lists. Nodes are added to that file and removed
// from it while processes run (docs/repair.md), so the directory reads it again.
#pragma once

#include <map>
#include <memory>
#include <string>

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

  explicit NodeDirectory(const topology::Topology& topology);

  Channels Known();
  // Reads the file again, if the topology came from one. While the file cannot be read, the known
  // nodes stay, and Find() tells the error.
  Channels Refresh();
  // An unknown node makes it read the file again, at most once a second. NOT_FOUND.
  absl::StatusOr<std::shared_ptr<NodeChannel>> Find(const NodeId& node);

 private:
  void ReadFile() ABSL_LOCKS_EXCLUDED(mutex_);
  void Adopt(const topology::Topology& topology) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string file_;
  absl::Mutex reading_ ABSL_ACQUIRED_BEFORE(mutex_);  // an older text never follows a newer one
  absl::Mutex mutex_;
  Channels channels_ ABSL_GUARDED_BY(mutex_);
  Instant next_search_ ABSL_GUARDED_BY(mutex_);
  absl::Status unreadable_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
