// Closes each branch that can expire once it is idle, as a database server's branch is paused.
//
// This deletes nothing. An open volume has a writer, which keeps it from expiring, and each opening counts
// as a use (servers/core/branch_expiry.h). The next request opens it again.
#pragma once

#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "compute/dynamodb/server/table_volumes.h"

namespace hexad::dynamodb {

// Thread-safe.
class IdleBranches {
 public:
  // REQUIRES: the volume exists.
  void NoteRequest(const std::string& volume);
  // Call it every few seconds.
  absl::Status CloseIdle(TableVolumes& volumes, compute::Cluster& cluster);

 private:
  Duration IdleTimeOf(const std::string& volume);

  absl::Mutex mutex_;
  // Of the open volumes: the last request, or when CloseIdle first saw it.
  std::map<std::string, Instant> used_at_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::dynamodb
