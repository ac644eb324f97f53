#include "compute/cache/core/file_tier.h"

#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::compute {

bool FileTier::AcceptsRuns() const {
  return !reads.is_stalled() && index.is_accepting() &&
         index.expected_pages() <= max_expected_pages;
}

std::optional<CacheSlot> FileTier::Locate(PageNo page) const {
  return reads.is_stalled() ? std::nullopt : index.FindStored(page);
}

std::optional<CacheEntry> FileTier::ReadPending(PageNo page) {
  const CacheEntry* pending = index.FindPending(page);
  if (pending == nullptr) return std::nullopt;
  std::optional<CacheEntry> entry = ExpandEntry(*pending, page_size);
  if (!entry.has_value()) index.Forget(page);
  return entry;
}

bool FileTier::Accept(PageNo page, const quorum::PageRead& sent, Lsn read_at) {
  const bool fits = sent.form == quorum::PageForm::kWhole
                        ? sent.page.size() == page_size
                        : sent.page.size() <= quorum::kRecordHeaderBytes + quorum::kMaxPayloadBytes;
  if (!fits || sent.page_lsn > read_at) return false;
  index.Arrive({page, sent.page_lsn, sent.page, sent.form}, page_size);
  return true;
}

void FileTier::KeepAsSent(PageNo page, Lsn page_lsn, const quorum::PageRead& sent) {
  // A truncate or a clear during the fetch has given the page in memory another LSN.
  if (sent.form != quorum::PageForm::kRecord || sent.page_lsn != page_lsn) return;
  if (index.stored_pages() == 0) return;
  SOMETIMES(page_enters_memory_and_the_cache_file);
  Accept(page, sent, page_lsn);
}

CacheRead FileTier::StartLoad(std::span<const CacheTarget> targets, Instant now,
                              RunWaits::Done done) {
  INVARIANT(!targets.empty());
  CacheRead read{reads.Start(now), targets.front().page, targets.front().slot};
  for (const CacheTarget& target : targets) read.to_load.push_back(target.slot);
  run_waits.Add({}, read.id, now, std::move(done));
  return read;
}

CacheFileUsage FileTier::Usage() const {
  CacheFileUsage usage = index.usage();
  if (reads.is_stalled()) usage.problem = "its disk does not respond";
  return usage;
}

}  // namespace hexad::compute
