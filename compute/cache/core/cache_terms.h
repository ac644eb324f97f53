// What users of compute/engine.h set and see of the page caches (docs/guides/caches.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace hexad::compute {

struct CacheFileOptions {
  std::string directory = {};  // empty: no cache file
  // 0: no cache file. Default: the files in `directory` share a tenth of its disk.
  std::optional<uint64_t> limit_bytes = {};

  bool is_enabled() const { return !directory.empty() && limit_bytes != uint64_t{0}; }
};

struct CacheFileUsage {
  uint64_t bytes = 0;
  uint64_t limit_bytes = 0;  // also 0 until the first pages have left memory
  std::string problem = {};  // why it is failing; empty if nothing is known to be wrong
};

// Since this process opened the volume.
struct ReadStatistics {
  struct Source {
    uint64_t pages = 0;   // includes pages that were read ahead, or for a write
    uint64_t micros = 0;  // summed over the pages
  };
  uint64_t from_memory = 0;
  Source from_file = {};
  Source from_nodes = {};
  uint64_t file_errors = 0;  // reads that failed or timed out, and went to the nodes instead
  std::optional<CacheFileUsage> file = {};  // nothing: it is turned off
};

}  // namespace hexad::compute
