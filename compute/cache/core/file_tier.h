// The cache file as a volume's reads see it: its index, its reads in flight, and its warm-up.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "compute/cache/core/cache_index.h"
#include "compute/cache/core/cache_reads.h"
#include "compute/cache/core/warm_up.h"
#include "quorum/messages.h"

namespace hexad::compute {

struct FileTier {
  FileTier(const CacheTuning& tuning, uint32_t bytes_per_page)
      : page_size(bytes_per_page), index(tuning), warm_up(tuning) {}

  // The page can be had without a node: it is pending, or stored on a disk that responds.
  bool Has(PageNo page) const { return index.FindPending(page) != nullptr || Locate(page); }
  // Nothing also while the disk does not respond.
  std::optional<CacheSlot> Locate(PageNo page) const;
  // A page that is on its way to the disk, in PageForm::kWhole.
  std::optional<CacheEntry> ReadPending(PageNo page);
  // Queues a page of a run as its node sent it, unless that is impossible for a read at `read_at`.
  // A record is checked only when it is read from the file. REQUIRES: as CacheIndex::Arrive.
  bool Accept(PageNo page, const quorum::PageRead& sent, Lsn read_at);
  CacheFileUsage Usage() const;

  const uint32_t page_size;
  CacheIndex index;
  CacheReads reads;
  WarmUp warm_up;
};

}  // namespace hexad::compute
