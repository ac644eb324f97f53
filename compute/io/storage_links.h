// The streams of one volume, or of one clone in the making, to all storage nodes. A node that is added
// to the cluster file gets its stream within two seconds, or as soon as a membership names it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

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
  // The link to a node. If there is none, returns nullptr and adds one on the timer's thread. Never
  // calls the listener.
  StorageLink* To(const NodeId& node);
  // Ends all streams, and opens no more. Calls `ended` once when no stream is left.
  void Stop(std::function<void()> ended);

  // Sums of all links.
  StorageLink::Counters counters() const;
  // The nodes whose address leads to another node or cluster, with a message for each.
  std::map<NodeId, std::string> Misrouted() const;

 private:
  void FollowDirectory();
  void Add(const NodeId& node);

  const std::shared_ptr<const ClusterNodes> nodes_;
  mutable absl::Mutex mutex_;
  std::weak_ptr<LinkListener> listener_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, std::shared_ptr<StorageLink>> links_ ABSL_GUARDED_BY(mutex_);
  enum class State { kNew, kRunning, kStopped };
  State state_ ABSL_GUARDED_BY(mutex_) = State::kNew;
};

}  // namespace hexad::compute
