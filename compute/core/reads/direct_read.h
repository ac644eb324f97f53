// One attempt at a read of DirectReads, from its start to its finish.
//
// The start copies the pages that are in memory, and notes where the cache file has the others. The
// bytes at a position of the file never change, so no later record needs to cancel the read.
//
// Deterministic.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "compute/cache/core/file_tier.h"
#include "compute/core/page_cache.h"
#include "compute/core/reads/direct_reads.h"

namespace hexad::compute {

struct DirectRead {
  // False: it needs Volume::ReadPages. `file` may be null.
  bool Start(const PageCache& memory, const FileTier* file, const DirectRequest& request);
  // False if an entry of `pending` is malformed.
  bool ExpandPending(uint32_t page_size, std::span<char> buffer) const;

  Lsn read_point;
  bool may_wait = false;             // this is the first attempt
  std::vector<PageNo> pages = {};    // all of them, in the reader's order
  std::vector<PageNo> missing = {};  // if there are any, this attempt only waits for them
  std::vector<std::pair<CacheEntry, size_t>> pending = {};  // not yet written; with their offsets
  std::vector<CacheTarget> from_file = {};  // an entry above `read_point` fails the read
  std::vector<PageNo> ahead = {};           // fetched once this read has succeeded
};

}  // namespace hexad::compute
