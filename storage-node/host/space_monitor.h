// Samples the node's free disk space for its Acks, and notifies the core when it runs low.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "quorum/base/disk_space.h"
#include "storage-node/host/node_driver.h"
#include "storage-node/host/node_host.h"

namespace hexad::storage_node {

// Sizes the reserve by the file system that holds `data_dir`, or will hold it. A file system that
// reports no size gets no reserve beyond the store's default.
void ConfigureReserve(NodeHostOptions& options);

class SpaceMonitor {
 public:
  // `options` must outlive it.
  explicit SpaceMonitor(const NodeHostOptions& options) : options_(options) {}

  // Loop thread. Poll takes a sample each second, and sooner if space is low or much log has arrived.
  void Received(uint64_t bytes) { received_bytes_ += bytes; }
  void Poll(NodeDriver& driver, const SegmentStore& store);

  // The last sample. Any thread.
  quorum::DiskSpace space() const;

 private:
  static constexpr uint64_t kUnknown = UINT64_MAX;

  void Sample(const NodeDriver& driver, const SegmentStore& store);

  const NodeHostOptions& options_;
  std::atomic<uint64_t> free_bytes_ = kUnknown;
  uint64_t received_bytes_ = 0;     // since the last sample
  uint64_t uncoalesced_bytes_ = 0;  // at the last sample
  uint64_t reusable_bytes_ = 0;     // of those, the ones that need no second copy
  bool sample_failed_ = false;
  std::chrono::steady_clock::time_point next_sample_;
  quorum::SpaceState state_ = quorum::SpaceState::kOk;
};

}  // namespace hexad::storage_node
