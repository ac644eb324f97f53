// A file through which a backtrack reaches the replicas on the same machine before it returns, even
// those that are paused or cut off (docs/guides/replicas.md). It grows by one byte per backtrack.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

namespace hexad::process {

// Call it after the change, and before reporting it. Replicas create the file, so without one there
// is nobody to tell.
absl::Status AnnounceBacktrack(const std::string& path);

// Thread-safe.
class BacktrackFile {
 public:
  // With an empty path the count never changes.
  explicit BacktrackFile(std::string path) : path_(std::move(path)) {}

  // Higher than all earlier results if a backtrack was announced since. Creates a missing file.
  absl::StatusOr<uint64_t> Count();

 private:
  const std::string path_;
  absl::Mutex mutex_;
  std::tuple<uint64_t, int64_t, int64_t, int64_t> version_ ABSL_GUARDED_BY(mutex_);
  uint64_t count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::process
