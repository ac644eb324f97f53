// How large a cache file may be, given its disk and the other cache files in its directory.
//
// The files have no names, so each publishes its size as a read lock on the directory: a range of
// that length at a random offset. The kernel drops the lock when the process dies.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/cache/core/cache_terms.h"
#include "process/unique_fd.h"

namespace hexad::compute {

struct CacheDisk {
  uint64_t capacity_bytes = 0;
  uint64_t free_bytes = 0;
  uint64_t own_bytes = 0;
  std::vector<uint64_t> other_files = {};  // their sizes
  bool is_in_pod = false;
};

// `configured` is CacheFileOptions::limit_bytes. RESOURCE_EXHAUSTED if the disk has no space to spare.
absl::StatusOr<uint64_t> CacheLimitOn(const CacheDisk& disk, std::optional<uint64_t> configured);

// Not thread-safe.
class DiskShare {
 public:
  explicit DiskShare(CacheFileOptions options);

  // Publishes this file's size, and looks at the disk. An error says why the file must stay empty.
  absl::StatusOr<CacheDisk> Survey(uint64_t own_bytes);

 private:
  const CacheFileOptions options_;
  const int64_t lock_offset_;
  process::UniqueFd lock_;
};

}  // namespace hexad::compute
