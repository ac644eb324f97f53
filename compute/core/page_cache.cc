#include "compute/core/page_cache.h"

#include <algorithm>
#include <span>
#include <utility>

#include "compute/cache/core/cache_index.h"
#include "quorum/base/check.h"
#include "quorum/log/apply_record.h"

namespace hexad::compute {

PageCache::PageCache(uint32_t page_size, size_t limit_bytes, Lsn vdl, CacheIndex* file)
    : page_size_(page_size), limit_bytes_(limit_bytes), vdl_(vdl), file_(file), images_(page_size) {
  INVARIANT(page_size > 0);
  if (file_ != nullptr) file_->Clear();
}

const KeptPage* PageCache::Find(PageNo page) {
  const auto at = frame_of_.find(page);
  if (at == frame_of_.end()) return nullptr;
  Frame& frame = frames_[at->second];
  frame.used = true;
  return &frame.content;
}

const KeptPage* PageCache::Peek(PageNo page) const {
  const auto at = frame_of_.find(page);
  return at == frame_of_.end() ? nullptr : &frames_[at->second].content;
}

void PageCache::Insert(PageNo page, const KeptPage& read, Lsn read_at) {
  INVARIANT(read.image.size() == page_size_);
  INVARIANT(read.page_lsn <= read_at);
  INVARIANT(read_at <= vdl_);
  const size_t index = Place(page, read.page_lsn);
  const std::span<char> image = images_.At(index);
  read.image.copy(image.data(), image.size());  // GCC 12's ranges::copy goes byte by byte
  Lsn& page_lsn = frames_[index].content.page_lsn;
  for (const PendingTruncate& truncate : truncates_) {
    if (truncate.lsn <= read_at || page < truncate.from) continue;
    if (truncate.end.has_value() && page >= *truncate.end) continue;
    std::ranges::fill(image, '\0');
    page_lsn = truncate.lsn;
  }
  if (const auto clear = newest_clear_.find(page);
      clear != newest_clear_.end() && clear->second > std::max(page_lsn, read_at)) {
    std::ranges::fill(image, '\0');
    page_lsn = clear->second;
  }
  // Pinned while room is made, so that the page that was asked for is not the one to go.
  frames_[index].pins = 1;
  nothing_to_evict_ = nothing_to_evict_ && frames_[index].content.page_lsn > vdl_;
  EvictWhileAboveLimit();
  frames_[index].pins = 0;
}

size_t PageCache::Place(PageNo page, Lsn page_lsn) {
  const size_t index = TakeFrame();
  const bool fresh = frame_of_.emplace(page, index).second;
  INVARIANT(fresh);
  const std::span<char> image = images_.At(index);
  frames_[index] = Frame{page, {page_lsn, {image.data(), image.size()}}, 0, true, true};
  return index;
}

void PageCache::StorageHasSeen(size_t pg, uint64_t pages_seen) {
  if (pages_seen > 0) pages_seen_[pg] = pages_seen;
}

bool PageCache::IsNew(size_t pg, PageNo page) const {
  const auto seen = pages_seen_.find(pg);
  return seen != pages_seen_.end() && page.value() >= seen->second &&
         page.value() >= pages_applied_;
}

void PageCache::Apply(const quorum::RecordView& record) {
  if (record.kind == quorum::RecordKind::kNop) return;
  ForgetInFile(record);
  if (record.kind == quorum::RecordKind::kTruncate) return Truncate(record.page, record.lsn);
  pages_applied_ = std::max(pages_applied_, uint64_t{record.page.value()} + 1);
  const auto at = frame_of_.find(record.page);
  if (at == frame_of_.end()) {
    INVARIANT(record.kind == quorum::RecordKind::kNewPage);
    if (record.payload.empty()) {
      cleared_.emplace_back(record.lsn, record.page);
      newest_clear_[record.page] = record.lsn;
      return;
    }
    quorum::ApplyRecord(record, images_.At(Place(record.page, record.lsn)));
    nothing_to_evict_ = false;
    return;
  }
  Frame& frame = frames_[at->second];
  INVARIANT(record.lsn > frame.content.page_lsn);
  quorum::ApplyRecord(record, images_.At(at->second));
  frame.content.page_lsn = record.lsn;
  frame.used = true;
}

void PageCache::Replay(const quorum::RecordView& record) {
  if (record.kind == quorum::RecordKind::kNop) return;
  ForgetInFile(record);
  if (record.kind == quorum::RecordKind::kTruncate) {
    for (size_t i = 0; i < frames_.size(); ++i) {
      if (frames_[i].occupied && frames_[i].page >= record.page) Free(i);
    }
    return;
  }
  pages_applied_ = std::max(pages_applied_, uint64_t{record.page.value()} + 1);
  const auto at = frame_of_.find(record.page);
  if (at == frame_of_.end()) return;
  KeptPage& cached = frames_[at->second].content;
  INVARIANT(record.lsn > cached.page_lsn);
  const bool follows = record.replaces_page() || record.page_prev == cached.page_lsn;
  if (!follows || !quorum::CheckPayload(record, page_size_).ok()) return Free(at->second);
  quorum::ApplyRecord(record, images_.At(at->second));
  cached.page_lsn = record.lsn;
}

void PageCache::ForgetInFile(const quorum::RecordView& record) {
  if (file_ == nullptr) return;
  if (record.kind == quorum::RecordKind::kTruncate) return file_->ForgetFrom(record.page);
  file_->Forget(record.page);
}

void PageCache::Truncate(PageNo from, Lsn lsn) {
  for (size_t i = 0; i < frames_.size(); ++i) {
    if (!frames_[i].occupied || frames_[i].page < from) continue;
    std::ranges::fill(images_.At(i), '\0');
    frames_[i].content.page_lsn = lsn;
  }
  truncates_.push_back(PendingTruncate{from, lsn, std::nullopt});
}

void PageCache::Pin(PageNo page) {
  const auto at = frame_of_.find(page);
  INVARIANT(at != frame_of_.end());
  ++frames_[at->second].pins;
}

void PageCache::Unpin(PageNo page) {
  const auto at = frame_of_.find(page);
  INVARIANT(at != frame_of_.end());
  INVARIANT(frames_[at->second].pins > 0);
  if (--frames_[at->second].pins == 0) nothing_to_evict_ = false;
}

void PageCache::Uncache(PageNo page) {
  const auto at = frame_of_.find(page);
  if (at != frame_of_.end() && MayLeave(frames_[at->second])) Evict(at->second);
}

void PageCache::Discard(PageNo page) {
  const auto at = frame_of_.find(page);
  if (at != frame_of_.end() && MayLeave(frames_[at->second])) Free(at->second);
}

void PageCache::VdlMoved(Lsn vdl) {
  INVARIANT(vdl >= vdl_);
  vdl_ = vdl;
  nothing_to_evict_ = false;
  EvictWhileAboveLimit();
}

void PageCache::ForgetTruncatesUpTo(Lsn read_at) {
  std::erase_if(truncates_, [&](const PendingTruncate& t) { return t.lsn <= read_at; });
  for (; !cleared_.empty() && cleared_.front().first <= read_at; cleared_.pop_front()) {
    const auto newest = newest_clear_.find(cleared_.front().second);
    if (newest->second == cleared_.front().first) newest_clear_.erase(newest);
  }
}

bool PageCache::IsAheadOfStorage(PageNo page) const {
  const auto clear = newest_clear_.find(page);
  if (clear != newest_clear_.end() && clear->second > vdl_) return true;
  return std::ranges::any_of(truncates_, [&](const PendingTruncate& truncate) {
    return truncate.lsn > vdl_ && page >= truncate.from;
  });
}

void PageCache::Grown(PageNo first_new) {
  for (PendingTruncate& truncate : truncates_) {
    if (!truncate.end.has_value()) truncate.end = first_new;
  }
}

size_t PageCache::TakeFrame() {
  if (free_.empty()) {
    images_.AddBlock();
    for (size_t i = images_.size(); i > frames_.size(); --i) free_.push_back(i - 1);
    frames_.resize(images_.size());
  }
  const size_t index = free_.back();
  free_.pop_back();
  return index;
}

void PageCache::EvictWhileAboveLimit() {
  while (size_bytes() > limit_bytes_ && !nothing_to_evict_) nothing_to_evict_ = !EvictOne();
  while (free_.size() >= 2 * images_.in_block()) DropUnusedFrames();
}

// The last block: its pages move to where there is room before it.
void PageCache::DropUnusedFrames() {
  const size_t end = frames_.size() - images_.in_block();
  std::erase_if(free_, [end](size_t index) { return index >= end; });
  for (size_t from = end; from < frames_.size(); ++from) {
    if (!frames_[from].occupied) continue;
    const size_t to = free_.back();
    free_.pop_back();
    const std::span<char> image = images_.At(to);
    frames_[from].content.image.copy(image.data(), image.size());
    frames_[to] = frames_[from];
    frames_[to].content.image = {image.data(), image.size()};
    frame_of_[frames_[to].page] = to;
  }
  frames_.resize(end);
  images_.DropBlock();
}

// Two rounds at most: the first takes second chances away, the second finds what may leave.
bool PageCache::EvictOne() {
  for (size_t steps = 2 * frames_.size(); steps > 0; --steps) {
    const size_t index = hand_++ % frames_.size();
    Frame& frame = frames_[index];
    if (!frame.occupied || !MayLeave(frame)) continue;
    if (std::exchange(frame.used, false)) continue;
    INVARIANT(frame.content.page_lsn <= vdl_);
    Evict(index);
    return true;
  }
  return false;
}

void PageCache::Evict(size_t index) {
  const Frame& frame = frames_[index];
  if (file_ != nullptr) file_->Offer(frame.page, frame.content.page_lsn, frame.content.image);
  Free(index);
}

void PageCache::Free(size_t index) {
  frame_of_.erase(frames_[index].page);
  frames_[index] = Frame{};
  free_.push_back(index);
}

void PageCache::CheckInvariants() const {
  INVARIANT(frames_.size() == frame_of_.size() + free_.size());
  INVARIANT(frames_.size() == images_.size());
  for (size_t i = 0; i < frames_.size(); ++i) {
    const Frame& frame = frames_[i];
    if (!frame.occupied) continue;
    INVARIANT(frame.content.image.size() == page_size_);
    const auto at = frame_of_.find(frame.page);
    INVARIANT(at != frame_of_.end() && at->second == i);
  }
}

}  // namespace hexad::compute
