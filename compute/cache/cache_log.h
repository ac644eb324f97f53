// The cache file's bytes: a log that is appended to, never synced, and trimmed at its start. It
// consists of unnamed files (O_TMPFILE), so trimming closes one, and nothing outlives the process.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "process/unique_fd.h"

namespace hexad::compute {

// Read is thread-safe. All else belongs to one thread. No lock is held during I/O.
class CacheLog {
 public:
  enum class Wait { kNo, kYes };

  explicit CacheLog(std::string directory) : directory_(std::move(directory)) {}

  // Writes at end(), which advances even after an error. Trims first, to stay within the limit.
  absl::Status Append(std::string_view bytes, uint64_t limit_bytes);
  void Trim(uint64_t limit_bytes);
  uint64_t oldest() const;
  uint64_t end() const { return end_; }
  uint64_t size_bytes() const { return end_ - oldest(); }

  // False unless it filled `out`. With Wait::kNo, that needs the bytes in the kernel's cache.
  bool Read(uint64_t position, std::span<char> out, Wait wait) const;
  // The file system has refused a read with Wait::kNo, and so will refuse all.
  bool always_waits() const { return always_waits_; }
  // Starts to read into the kernel's cache. It may block.
  void Prefetch(uint64_t position, uint64_t bytes) const;

 private:
  struct Part {
    uint64_t start = 0;
    process::UniqueFd file;
  };

  // Null if `position` was trimmed.
  std::shared_ptr<const Part> PartAt(uint64_t position) const;

  const std::string directory_;
  uint64_t end_ = 0;
  std::shared_ptr<const Part> tail_;  // reaches end_; null if the next append needs a new part
  mutable std::atomic<bool> always_waits_ = false;
  mutable absl::Mutex mutex_;
  std::map<uint64_t, std::shared_ptr<const Part>> parts_ ABSL_GUARDED_BY(mutex_);  // by start
};

}  // namespace hexad::compute
