// For a reader with a cache of its own, such as a mount's kernel. Pages go straight from the volume's
// caches into its buffer, for a fraction of the cost of Volume::ReadPages, and displace nothing in
// memory. Those of a large read are first fetched into the cache file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/core/page_snapshot.h"
#include "quorum/base/types.h"

namespace hexad::compute {

struct PageTarget {
  PageNo page;
  size_t offset = 0;  // in the buffer
};

// A retry takes a path further down this list, so a read has three attempts at most.
enum class ReadPath : uint8_t { kDirectOrFetch, kDirect, kReadPages };

struct DirectRequest {
  std::span<const PageTarget> targets;
  std::span<char> buffer;
  ReadPath path = ReadPath::kDirectOrFetch;
  std::span<const PageNo> ahead = {};  // likely to be read soon; may be fetched into the cache file
};

using RetryRead = std::function<void(ReadPath)>;
// Completes a direct read of that buffer, and returns true. Or it returns false, and calls `retry`
// once, perhaps later. It may run the volume's callbacks, and never waits.
using FinishRead = std::function<bool(std::span<char> buffer, RetryRead retry)>;

class DirectReads {
 public:
  virtual ~DirectReads() = default;
  // Reads the pages as they are during this call, whatever happens before it is finished. Runs no
  // callback and does no I/O. nullptr: use Volume::ReadPages.
  // REQUIRES: the volume outlives the result.
  virtual FinishRead StartDirectRead(const DirectRequest& request, Lsn read_point) = 0;
  // Volume::ReadPages of the newest state, for a write that replaces these pages. It never counts
  // as part of a scan: a checkpoint writes scattered pages in order, and would look like one.
  virtual void ReadToReplace(
      const std::vector<PageNo>& pages,
      std::function<void(std::vector<absl::StatusOr<PageSnapshot>>)> done) = 0;
  // A hint that nobody will read these durable pages: they leave memory, and not for the cache file.
  virtual void Discard(const std::vector<PageNo>& pages) = 0;
};

}  // namespace hexad::compute
