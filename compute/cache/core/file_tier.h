// The cache file as a volume's reads see it: its index, its reads and runs in flight, and its warm-up.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "compute/cache/core/cache_index.h"
#include "compute/cache/core/cache_reads.h"
#include "compute/cache/core/runs.h"
#include "compute/cache/core/warm_up.h"
#include "quorum/messages.h"

namespace hexad::compute {

struct FileTier {
  FileTier(const CacheTuning& tuning, uint32_t bytes_per_page)
      : page_size(bytes_per_page),
        run_pages(tuning.run_pages),
        max_expected_pages(tuning.queue_bytes / page_size / 4 * 3),
        index(tuning),
        warm_up(tuning) {}

  // The page can be had without a node: it is pending, or stored on a disk that responds.
  bool Has(PageNo page) const { return index.FindPending(page) != nullptr || Locate(page); }
  // A run that starts now would be stored, and its pages could be read back.
  bool AcceptsRuns() const;
  // Nothing also while the disk does not respond.
  std::optional<CacheSlot> Locate(PageNo page) const;
  // A page that is on its way to the disk, in PageForm::kWhole.
  std::optional<CacheEntry> ReadPending(PageNo page);
  // Queues a page of a run as its node sent it, unless that is impossible for a read at `read_at`.
  // A record is checked only when it is read from the file. REQUIRES: as CacheIndex::Arrive.
  bool Accept(PageNo page, const quorum::PageRead& sent, Lsn read_at);
  // Queues a page that has just entered memory with this LSN, if its node sent it as a record and
  // the file is in use. Its eviction then need not compress it. REQUIRES: that LSN is durable.
  void KeepAsSent(PageNo page, Lsn page_lsn, const quorum::PageRead& sent);
  // Returns the read that `done` now waits for. REQUIRES: some targets, and no stalled read.
  CacheRead StartLoad(std::span<const CacheTarget> targets, Instant now, RunWaits::Done done);
  CacheFileUsage Usage() const;
  Instant NextDeadline() const { return std::min(reads.NextDeadline(), run_waits.NextDeadline()); }

  const uint32_t page_size;
  const uint32_t run_pages;
  const size_t max_expected_pages;  // the index's queue can take them all
  CacheIndex index;
  CacheReads reads;
  RunIds run_ids;
  RunWaits run_waits;
  WarmUp warm_up;
};

}  // namespace hexad::compute
