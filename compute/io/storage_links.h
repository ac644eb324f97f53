// The streams of one volume, or of one clone in the making, to all storage nodes. A node that is added
// to the cluster later gets its stream when a membership names it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/storage_link.h"

namespace hexad::compute {

// Thread-safe. Held by shared_ptr. A link lives as long as this object.
class StorageLinks : public std::enable_shared_from_this<StorageLinks> {
 public:
  explicit StorageLinks(std::shared_ptr<const ClusterNodes> nodes) : nodes_(std::move(nodes)) {}

  // Connects to every node that the directory knows. Once.
  void Start(const std::weak_ptr<LinkListener>& listener);
  // The link to a node; nullptr while the cluster file does not list it. Then the timer's thread
  // looks for the node every second, and connects to it. Never calls the listener.
  StorageLink* To(const NodeId& node);
  // As To(), and follows a node that has left the cluster and come back at another address.
  void Want(const NodeId& node);
  // Ends all streams, and opens no more. Calls `ended` once when no stream is left.
  void Stop(std::function<void()> ended);

  // Sums of all links.
  StorageLink::Counters counters() const;

 private:
  struct Entry {
    std::shared_ptr<NodeChannel> channel;
    std::shared_ptr<StorageLink> link;
  };

  void SearchAt(Instant when, const NodeId& node);
  void Search(const NodeId& node);
  void Connect(const std::shared_ptr<NodeChannel>& channel);

  const std::shared_ptr<const ClusterNodes> nodes_;
  mutable absl::Mutex mutex_;
  std::weak_ptr<LinkListener> listener_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, Entry> current_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<StorageLink>> all_ ABSL_GUARDED_BY(mutex_);  // replaced ones too
  std::set<NodeId> searched_ ABSL_GUARDED_BY(mutex_);
  bool started_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::compute
