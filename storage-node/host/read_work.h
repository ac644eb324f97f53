// Serves page reads from the store. The reads of one call are one piece of work, and share the
// store's iterators, which cost more to create than to move. Scans have threads of their own, which yield to
// commits and to other reads.
#pragma once

#include <vector>

#include "storage-node/host/scrub_work.h"
#include "storage-node/host/work_threads.h"

namespace hexad::storage_node {

// Thread-safe. Stop it and `threads` before destroying it.
class ReadWork {
 public:
  ReadWork(ScrubWork::Site site, WorkThreads& threads);

  // REQUIRES: all are of one call.
  void On(std::vector<ServeRead> reads);
  void Stop() { scan_threads_.Stop(); }

 private:
  struct Batch {
    std::vector<CallId> calls;
    std::vector<ReadPlan> plans;  // one for each call, by PG and page
  };

  void Serve(const Batch& batch) const;
  void Answer(CallId call, const ReadPlan& plan, absl::StatusOr<quorum::PageRead> page) const;

  const ScrubWork::Site site_;
  WorkThreads& threads_;
  WorkThreads scan_threads_;
};

}  // namespace hexad::storage_node
