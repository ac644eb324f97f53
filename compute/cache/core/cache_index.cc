#include "compute/cache/core/cache_index.h"

#include <algorithm>
#include <string>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/whole_page.h"

namespace hexad::compute {

CacheSlot::CacheSlot(uint64_t position, uint64_t bytes) {
  const uint64_t packed = (position / kUnitBytes << kSizeBits) | bytes / kUnitBytes;
  high_ = static_cast<uint32_t>(packed >> 32);
  low_ = static_cast<uint32_t>(packed);
  INVARIANT(bytes > 0 && this->position() == position && this->bytes() == bytes);
}

std::optional<CacheEntry> ExpandEntry(CacheEntry entry, uint32_t page_size) {
  auto whole = quorum::WholePage({entry.page_lsn, Lsn(), std::move(entry.image), 0, entry.form},
                                 entry.page, page_size);
  if (!whole.ok()) return std::nullopt;
  return CacheEntry{entry.page, entry.page_lsn, std::move(whole->page)};
}

void CacheIndex::Offer(PageNo page, Lsn page_lsn, std::string_view image) {
  const CacheEntry* pending = FindPending(page);
  // The LSNs may differ: a page that was never written has that of a truncate, or none.
  INVARIANT(pending == nullptr || pending->form != quorum::PageForm::kWhole ||
            pending->image.view() == image);
  if (!Admit(page, image.size(), image.size())) return;
  queued_.emplace(page, CacheEntry{page, page_lsn, BytesRef::Own(std::string(image))});
}

std::optional<CacheIndex::Expected> CacheIndex::TakeExpected(PageNo page, uint64_t read) {
  const auto expected = expected_.find(page);
  if (expected == expected_.end() || expected->second.read != read) {
    SOMETIMES(page_changed_while_its_run_was_read);
    return std::nullopt;
  }
  return expected_.extract(expected).mapped();
}

void CacheIndex::Arrive(CacheEntry entry, uint32_t page_size) {
  const PageNo page = entry.page;
  const size_t bytes = std::max<size_t>(entry.image.size(), page_size / 8);  // bounds the entries
  if (Admit(page, bytes, page_size)) queued_.emplace(page, std::move(entry));
}

// A page that was read from the file into memory is offered again when it leaves. So pages in use
// are stored again before their part of the file is dropped.
bool CacheIndex::Admit(PageNo page, size_t bytes, size_t page_size) {
  if (file_.usage.limit_bytes == 0 && !file_.usage.problem.empty()) return false;  // it is off now
  if (FindPending(page) != nullptr) return false;
  const std::optional<CacheSlot> slot = FindStored(page);
  if (slot.has_value() && !ExpiresSoon(*slot)) return false;
  // Entries are not subtracted when they leave, so this also restarts the count after a batch.
  queued_bytes_ = std::min(queued_bytes_, queued_.size() * page_size);
  is_backlogged_ = is_backlogged_ || queued_bytes_ >= tuning_.queue_bytes / 2;
  if (queued_bytes_ >= tuning_.queue_bytes) {
    SOMETIMES(cache_file_queue_is_full);
    return false;
  }
  queued_bytes_ += bytes;
  return true;
}

void CacheIndex::Forget(PageNo page) {
  expected_.erase(page);
  queued_.erase(page);
  writing_.erase(page);
  if (const auto entry = stored_.find(page); entry != stored_.end()) Erase(entry);
}

void CacheIndex::ForgetFrom(PageNo first) {
  expected_.erase(expected_.lower_bound(first), expected_.end());
  queued_.erase(queued_.lower_bound(first), queued_.end());
  writing_.erase(writing_.lower_bound(first), writing_.end());
  const auto from = stored_.lower_bound(first);
  for (auto entry = from; entry != stored_.end(); ++entry) live_bytes_ -= entry->second.bytes();
  stored_.erase(from, stored_.end());
}

const CacheEntry* CacheIndex::FindPending(PageNo page) const {
  for (const auto* pending : {&queued_, &writing_}) {
    if (const auto entry = pending->find(page); entry != pending->end()) return &entry->second;
  }
  return nullptr;
}

std::optional<CacheSlot> CacheIndex::FindStored(PageNo page) const {
  const auto entry = stored_.find(page);
  if (entry == stored_.end() || entry->second.position() < file_.oldest) return std::nullopt;
  return entry->second;
}

std::optional<CacheBatch> CacheIndex::TakeBatch() {
  if (is_writing_ || queued_.size() < tuning_.batch_pages) return std::nullopt;
  is_writing_ = true;
  is_backlogged_ = false;
  writing_ = std::exchange(queued_, {});
  CacheBatch batch{{}, live_bytes_};
  batch.entries.reserve(writing_.size());
  for (const auto& [page, entry] : writing_) batch.entries.push_back(entry);
  return batch;
}

void CacheIndex::Update(CacheReport report) {
  // So at most about an eighth of the index has expired.
  constexpr size_t kSweepStepsPerPage = 8;
  constexpr size_t kSweepStepsWhenIdle = 8192;
  INVARIANT(report.oldest >= file_.oldest);
  const std::optional<CacheReport::Stored> batch = std::exchange(report.batch, std::nullopt);
  file_ = std::move(report);
  if (!batch.has_value()) return Sweep(kSweepStepsWhenIdle);
  INVARIANT(is_writing_);
  for (const auto& [page, slot] : *batch) {
    if (!writing_.contains(page)) {
      SOMETIMES(page_changed_on_its_way_to_the_cache_file);
      continue;
    }
    Forget(page);
    stored_.emplace(page, slot);
    live_bytes_ += slot.bytes();
  }
  writing_.clear();
  is_writing_ = false;
  Sweep(batch->size() * kSweepStepsPerPage);
}

CacheIndex::Slots::iterator CacheIndex::Erase(Slots::iterator entry) {
  live_bytes_ -= entry->second.bytes();
  return stored_.erase(entry);
}

void CacheIndex::Sweep(size_t steps) {
  auto entry = stored_.lower_bound(sweep_from_);
  for (; steps > 0 && entry != stored_.end(); --steps) {
    const bool goes = entry->second.position() < file_.oldest || stored_.size() > tuning_.max_pages;
    entry = goes ? Erase(entry) : std::next(entry);
  }
  sweep_from_ = entry == stored_.end() ? PageNo(0) : entry->first;
}

void CacheIndex::CheckInvariants() const {
  INVARIANT(is_writing_ || writing_.empty());
  for (const auto& [page, entry] : queued_) INVARIANT(!writing_.contains(page));
  uint64_t live_bytes = 0;
  for (const auto& [page, slot] : stored_) live_bytes += slot.bytes();
  INVARIANT(live_bytes == live_bytes_);
}

}  // namespace hexad::compute
