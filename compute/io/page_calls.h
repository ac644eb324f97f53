// Carries a volume's page reads to the storage nodes, in as few calls as their latency allows. A call
// costs both sides far more CPU time than a page in it.
//
// A node has at most two calls of single reads in flight. Further reads wait, and leave together when
// one of those returns; so a lone read never waits. Runs leave at once, and delay no single read.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/core/page_reads.h"
#include "compute/io/cluster_nodes.h"

namespace hexad::compute {

struct PageAnswer {
  uint64_t read = 0;
  SegmentAnswered answered;
};

// Thread-safe. Held by shared_ptr; calls in flight keep it alive.
class PageCalls : public std::enable_shared_from_this<PageCalls> {
 public:
  using Asks = std::vector<PageReads::Ask>;
  // Called on a gRPC thread, or before Ask returns, with no lock held.
  using Listener = std::function<void(const std::vector<PageAnswer>&)>;

  static constexpr int kCallsInFlight = 2;
  static constexpr size_t kShortestRun = 16;  // reads for one node in one Ask

  PageCalls(uint32_t page_size, Listener listener);

  // Each read is answered once: by an error if its node does not respond, at the latest
  // PageReadCore::kAskDeadline from now.
  void Ask(const ClusterNodes& nodes, Asks asks);
  uint64_t calls() const { return calls_; }

 private:
  using Channel = std::shared_ptr<NodeChannel>;
  struct Lane {
    int in_flight = 0;  // at most kCallsInFlight
    Asks waiting;       // fewer than kMaxPagesAtOnce; empty unless all calls are in flight
    Instant deadline;   // of their call: that of the read that has waited longest
  };

  void Dispatch(const Channel& channel, Asks asks);
  void SendRun(const Channel& channel, Asks asks);
  // With ReadMany, in as many calls as that takes.
  void SendInParts(const Channel& channel, const Asks& asks, Instant deadline);
  void Enqueue(const Channel& channel, Asks asks);
  // For a call that its lane has counted.
  void SendInLane(const Channel& channel, Asks asks, Instant deadline);
  void Send(const Channel& channel, Asks asks, Instant deadline, std::function<void()> then);

  const ptrdiff_t max_run_pages_;
  const Listener listener_;
  std::atomic<uint64_t> calls_ = 0;
  absl::Mutex mutex_;
  std::map<NodeId, Lane> lanes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
