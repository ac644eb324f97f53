// The cluster's level (proto/release.h) on a running node. It only rises, and takes effect once it is
// on disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/host/disk_identity.h"
#include "storage-node/host/work_threads.h"
#include "storage-node/io/level_exchange.h"
#include "storage-node/io/unary_call.h"

namespace hexad::storage_node {

// Thread-safe. It must outlive the jobs that it posts.
class NodeLevel final : public LevelExchange {
 public:
  struct Site {
    SegmentStore& store;
    WorkThreads& work;
    std::function<ClusterId()> cluster;
    std::function<void(uint32_t level)> on_raised;  // on a work thread
    std::function<void(const absl::Status&)> fail_stop;
  };
  NodeLevel(const DiskIdentity& identity, Site site);

  uint32_t level() const { return level_; }

  // The method RaiseLevel.
  void OnRaiseCall(UnaryCall& call);

  uint32_t LevelForPeers() const override;
  // Ends the process if the cluster has a level that this release does not speak.
  void OnPeerLevel(ClusterId cluster, uint32_t level) override;

 private:
  bool IsOwnCluster(ClusterId cluster) const;
  absl::Status Raise(uint32_t level) ABSL_LOCKS_EXCLUDED(mutex_);

  const Site site_;
  std::atomic<uint32_t> level_;  // written under mutex_, which is held for an fsync
  absl::Mutex mutex_;
  DiskIdentity identity_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::storage_node
