#include "compute/cache/core/file_tier.h"

namespace hexad::compute {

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

CacheFileUsage FileTier::Usage() const {
  CacheFileUsage usage = index.usage();
  if (reads.is_stalled()) usage.problem = "its disk does not respond";
  return usage;
}

}  // namespace hexad::compute
