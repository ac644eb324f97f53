// Fetches runs of pages into the cache file, for the warm-up and for direct reads.
//
// A run goes to the file alone, as the node sent it. It is neither hedged nor retried: a reader that
// does not get its pages in time falls back to single reads. It needs no pin, because a node refuses a
// read point that it has lost.
//
// A view of VolumePages for one call. Deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "compute/cache/core/file_tier.h"
#include "compute/core/page_cache.h"
#include "compute/core/page_reads.h"
#include "compute/core/read_ahead.h"
#include "compute/core/volume_core.h"

namespace hexad::compute {

struct PageRuns {
  using Asks = std::vector<PageReads::Ask>;

  // These append the reads of the pages that are neither cached nor being fetched, and count them.
  size_t Start(std::span<const PageNo> pages, Instant now, Asks& asks) const;
  size_t Start(ReadAhead::Range range, Instant now, Asks& asks) const;
  // Nobody waits for these yet. Skips them if they would crowd out the runs of waiting readers.
  size_t StartAhead(std::span<const PageNo> pages, Instant now, Asks& asks) const;
  // Somebody waits for this page from the nodes. Warms the file up around it, if that is due.
  size_t StartAround(PageNo miss, Instant now, Asks& asks) const;
  // True if the page has entered the file.
  bool Answered(uint64_t read, const SegmentAnswered& answered, Instant now,
                ReadStatistics::Source& counted) const;

  const VolumeCore& core;
  const PageCache& memory;
  FileTier& file;
  PageSources& sources;
  const std::map<PageNo, uint64_t>& fetching;  // into memory
  Lsn read_at;                                 // the LSN of the cached pages
};

}  // namespace hexad::compute
