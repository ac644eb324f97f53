// Serves page reads from the store. Reads of consecutive pages that wait together share one look at the
// store, which costs more to begin than to move on by a page.
#pragma once

#include <deque>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage-node/host/scrub_work.h"
#include "storage-node/host/work_threads.h"

namespace hexad::storage_node {

// Thread-safe. Stop `threads` before destroying it.
class ReadWork {
 public:
  ReadWork(ScrubWork::Site site, WorkThreads& threads);

  void On(ServeRead serve);

 private:
  struct Run {
    std::vector<CallId> calls;
    std::vector<ReadPlan> plans;  // one for each call
  };

  Run TakeRun();
  void ServeRun();
  void Answer(CallId call, const ReadPlan& plan, absl::StatusOr<quorum::PageRead> page) const;

  const ScrubWork::Site site_;
  WorkThreads& threads_;
  absl::Mutex mutex_;
  std::deque<ServeRead> waiting_ ABSL_GUARDED_BY(mutex_);  // ServeRun is posted once for each
};

}  // namespace hexad::storage_node
