#include "compute/core/redo_generator.h"

#include <algorithm>
#include <utility>

#include "compute/core/deltas/moved_bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute {

using quorum::PageChange;
using quorum::RecordKind;

namespace {

bool Rise(const Mtr& mtr, std::span<const uint32_t> writes) {
  uint32_t end = 0;
  for (const uint32_t w : writes) {
    if (mtr.changes()[w].offset < end) return false;
    end = mtr.changes()[w].offset + static_cast<uint32_t>(mtr.changes()[w].length);
  }
  return true;
}

// The bytes of `write` that belong at [from, end) of the page, if any.
void AppendPart(const Mtr& mtr, const Mtr::Change& write, uint32_t from, uint32_t end,
                std::string& payload) {
  if (from == end) return;
  const auto bytes = mtr.BytesOf(write).substr(from - write.offset, end - from);
  quorum::AppendDeltaRange(from, bytes, payload);
}

}  // namespace

PagesOfMtr PagesOf(const Mtr& mtr) {
  PagesOfMtr pages;
  std::vector<PageNo> cleared;
  pages.read.reserve(mtr.changes().size());
  for (const Mtr::Change& change : mtr.changes()) {
    if (change.kind == RecordKind::kTruncate) continue;
    pages.highest = std::max(pages.highest.value_or(change.page), change.page);
    std::vector<PageNo>& list = change.kind == RecordKind::kNewPage ? cleared : pages.read;
    if (list.empty() || list.back() != change.page) list.push_back(change.page);
  }
  std::sort(pages.read.begin(), pages.read.end());
  pages.read.erase(std::unique(pages.read.begin(), pages.read.end()), pages.read.end());
  if (cleared.empty()) return pages;
  std::sort(cleared.begin(), cleared.end());
  std::erase_if(pages.read, [&](PageNo page) { return std::ranges::binary_search(cleared, page); });
  return pages;
}

RedoGenerator::RedoGenerator(uint32_t page_size, uint32_t pages_per_pg)
    : page_size_(page_size),
      pages_per_pg_(pages_per_pg),
      zeros_(page_size, '\0'),
      canvas_(page_size, '\0'),
      touched_(page_size, '\0') {
  INVARIANT(pages_per_pg > 0);
}

std::span<const PageChange> RedoGenerator::Generate(const Mtr& mtr, PageCache& cache,
                                                    size_t pg_count) {
  INVARIANT(!mtr.empty());
  INVARIANT(mtr.page_size() == page_size_);
  changes_.clear();
  payloads_.clear();
  Order(mtr);
  if (truncated_from_.has_value()) AddTruncate(*truncated_from_, pg_count);
  const auto& all = mtr.changes();
  const Writes order(order_);
  for (size_t first = 0; first < order.size();) {
    size_t end = first + 1;
    while (end < order.size() && all[order[end]].page == all[order[first]].page) ++end;
    AddPage(mtr, order.subspan(first, end - first), cache);
    first = end;
  }
  if (changes_.empty())
    changes_.push_back(PageChange{PageNo(0), RecordKind::kNop, Lsn::None(), {}});
  return changes_;
}

// From the last change to the first: what is at or above a truncate that came later is undone.
void RedoGenerator::Order(const Mtr& mtr) {
  const auto& all = mtr.changes();
  order_.clear();
  truncated_from_.reset();
  for (size_t i = all.size(); i-- > 0;) {
    const bool undone = truncated_from_.has_value() && all[i].page >= *truncated_from_;
    if (undone) continue;
    if (all[i].kind == RecordKind::kTruncate) {
      truncated_from_ = all[i].page;
    } else {
      order_.push_back(static_cast<uint32_t>(i));
    }
  }
  std::ranges::reverse(order_);
  const auto place = [&](uint32_t change) { return std::pair(all[change].page, change); };
  if (!std::ranges::is_sorted(order_, {}, place)) std::ranges::sort(order_, {}, place);
}

void RedoGenerator::Forget() {
  constexpr size_t kFew = 1024;  // for which the next MTR finds room
  payloads_.clear();
  changes_.clear();
  if (changes_.capacity() > kFew) changes_ = {};
  if (order_.capacity() > kFew) order_ = {};
}

void RedoGenerator::AddTruncate(PageNo new_page_count, size_t pg_count) {
  for (uint64_t pg = new_page_count.value() / pages_per_pg_; pg < pg_count; ++pg) {
    const auto first = static_cast<uint32_t>(pg * pages_per_pg_);
    const PageNo from = std::max(new_page_count, PageNo(first));
    changes_.push_back(PageChange{from, RecordKind::kTruncate, Lsn::None(), {}});
  }
}

void RedoGenerator::AddPage(const Mtr& mtr, Writes writes, PageCache& cache) {
  const auto& all = mtr.changes();
  const PageNo page = all[writes.front()].page;
  const auto cleared_last = std::find_if(writes.rbegin(), writes.rend(), [&](uint32_t w) {
    return all[w].kind == RecordKind::kNewPage;
  });
  if (cleared_last != writes.rend()) {
    changes_.push_back(PageChange{page, RecordKind::kNewPage, Lsn::None(), {}});
    return AddNewPage(mtr, writes.last(static_cast<size_t>(cleared_last - writes.rbegin())));
  }
  const KeptPage* cached = cache.Find(page);
  INVARIANT(cached != nullptr);
  const bool cleared = truncated_from_.has_value() && page >= *truncated_from_;
  const std::string_view before = cleared ? zeros_ : cached->image;
  // What an earlier image of the same MTR is written over by later bytes is one image.
  const bool has_image = std::any_of(writes.begin(), writes.end(), [&](uint32_t w) {
    return all[w].kind == RecordKind::kPageImage;
  });
  if (const Mtr::Change& last = all[writes.back()]; last.kind == RecordKind::kPageImage) {
    return changes_.push_back(PageChange{page, last.kind, cached->page_lsn, mtr.BytesOf(last)});
  }
  std::string& payload = payloads_.emplace_back();
  RecordKind kind = RecordKind::kPageImage;
  if (!has_image) {
    kind = Rise(mtr, writes) ? JoinRising(mtr, writes, before, payload)
                             : JoinPainted(mtr, writes, before, payload);
  }
  // An image ends the page's chain, so nodes need not read older versions or write their own image.
  if (has_image || payload.size() >= page_size_ - page_size_ / 16) {
    Paint(mtr, writes, before);
    payload = canvas_;
    kind = RecordKind::kPageImage;
  }
  changes_.push_back(PageChange{page, kind, cached->page_lsn, payload});
}

// REQUIRES: changes_ ends with the page's. `writes` follow its clearing.
void RedoGenerator::AddNewPage(const Mtr& mtr, Writes writes) {
  if (writes.empty()) return;
  std::string& payload = payloads_.emplace_back();
  if (const Mtr::Change& last = mtr.changes()[writes.back()]; last.length == page_size_) {
    quorum::AppendDeltaRange(0, mtr.BytesOf(last), payload);
  } else {
    JoinPainted(mtr, writes, zeros_, payload);
    if (payload.size() > page_size_) {
      payload.clear();
      quorum::AppendDeltaRange(0, canvas_, payload);
    }
  }
  changes_.back().payload = payload;
}

RecordKind RedoGenerator::JoinRising(const Mtr& mtr, Writes writes, std::string_view before,
                                     std::string& payload) const {
  quorum::Shift shift;
  for (const uint32_t w : writes) {
    const Mtr::Change& write = mtr.changes()[w];
    const auto found = FindMovedBytes(before, write.offset, mtr.BytesOf(write));
    if (found.has_value() && found->length > shift.length) shift = *found;
  }
  if (shift.length > 0) quorum::AppendShift(shift, payload);
  for (const uint32_t w : writes) {
    const Mtr::Change& write = mtr.changes()[w];
    const uint32_t end = write.offset + static_cast<uint32_t>(write.length);
    // Without what the shift brings: none, or a part of one write.
    const uint32_t shifted = std::clamp(shift.to, write.offset, end);
    AppendPart(mtr, write, write.offset, shifted, payload);
    AppendPart(mtr, write, std::clamp(shift.to + shift.length, shifted, end), end, payload);
  }
  return shift.length > 0 ? RecordKind::kShift : RecordKind::kDelta;
}

void RedoGenerator::Paint(const Mtr& mtr, Writes writes, std::string_view before) {
  canvas_.assign(before);
  touched_.assign(page_size_, '\0');
  for (const uint32_t w : writes) {
    const Mtr::Change& change = mtr.changes()[w];
    canvas_.replace(change.offset, change.length, mtr.BytesOf(change));
    touched_.replace(change.offset, change.length, change.length, '\1');
  }
}

RecordKind RedoGenerator::JoinPainted(const Mtr& mtr, Writes writes, std::string_view before,
                                      std::string& payload) {
  Paint(mtr, writes, before);
  for (size_t at = touched_.find('\1'); at != std::string::npos;) {
    size_t end = touched_.find('\0', at);
    if (end == std::string::npos) end = page_size_;
    quorum::AppendDeltaRange(static_cast<uint32_t>(at),
                             std::string_view(canvas_).substr(at, end - at), payload);
    at = touched_.find('\1', end);
  }
  return RecordKind::kDelta;
}

}  // namespace hexad::compute
