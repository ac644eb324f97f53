// Serves page reads from the store. The reads of one call are one piece of work, and share the
// store's iterators, which cost more to create than to move.
#pragma once

#include <vector>

#include "storage-node/host/scrub_work.h"
#include "storage-node/host/work_threads.h"

namespace hexad::storage_node {

// Thread-safe. Stop `threads` before destroying it.
class ReadWork {
 public:
  ReadWork(ScrubWork::Site site, WorkThreads& threads);

  void On(std::vector<ServeRead> reads);

 private:
  struct Batch {
    std::vector<CallId> calls;
    std::vector<ReadPlan> plans;  // one for each call, by PG and page
  };

  void Serve(const Batch& batch) const;
  void Answer(CallId call, const ReadPlan& plan, absl::StatusOr<quorum::PageRead> page) const;

  const ScrubWork::Site site_;
  WorkThreads& threads_;
};

}  // namespace hexad::storage_node
