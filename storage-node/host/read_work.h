// Serves page reads from the store. Reads of consecutive pages in one call share one look at the
// store, which costs more to begin than to move on by a page.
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
  struct Run {
    std::vector<CallId> calls;
    std::vector<ReadPlan> plans;  // one for each call
  };

  void Serve(const Run& run) const;
  void Answer(CallId call, const ReadPlan& plan, absl::StatusOr<quorum::PageRead> page) const;

  const ScrubWork::Site site_;
  WorkThreads& threads_;
};

}  // namespace hexad::storage_node
