#include "storage-node/log/cleared_pages.h"

#include <algorithm>
#include <limits>
#include <string>

#include "quorum/base/bytes.h"
#include "quorum/base/check.h"
#include "quorum/log/boxcar.h"

namespace hexad::storage_node {
namespace {

constexpr uint8_t kClearedEntryFormat = 1;

// Files are given back in runs of pages: each is told as its distance from the one before, and its
// length.
std::string Encode(const std::vector<PageNo>& pages) {
  std::string bytes(1, static_cast<char>(kClearedEntryFormat));
  uint64_t next = 0;
  for (size_t i = 0; i < pages.size();) {
    const uint64_t first = pages[i].value();
    uint64_t end = first;
    while (i < pages.size() && pages[i].value() == end) ++i, ++end;
    AppendVarint(bytes, first - next);
    AppendVarint(bytes, end - first);
    next = end;
  }
  return bytes;
}

}  // namespace

bool IsClear(const quorum::RecordView& record) {
  return record.kind == quorum::RecordKind::kNewPage && record.payload.empty();
}

Lsn LastClear(const PageWork& work) {
  for (auto record = work.records.rbegin(); record != work.records.rend(); ++record) {
    quorum::RecordView view;
    INVARIANT(quorum::RecordCursor(record->bytes).Next(view));  // of a verified boxcar
    if (IsClear(view)) return record->lsn;
  }
  return Lsn::None();
}

// --- the hot log ---------------------------------------------------------------------------------

void HotClears::Add(const quorum::BoxcarHeader& boxcar, uint32_t pages) {
  if (pages == 0) return;
  const bool is_new = boxcars_.emplace(boxcar.first_lsn, Cleared{boxcar.last_lsn, pages}).second;
  INVARIANT(is_new);
  pages_ += pages;
}

void HotClears::Forget(Lsn first_lsn) {
  const auto found = boxcars_.find(first_lsn);
  if (found == boxcars_.end()) return;
  pages_ -= found->second.pages;
  boxcars_.erase(found);
}

uint64_t HotClears::Of(Lsn first_lsn) const {
  const auto found = boxcars_.find(first_lsn);
  return found == boxcars_.end() ? 0 : found->second.pages;
}

std::vector<ClearedStretch> HotClears::Above(Lsn floor,
                                             const std::vector<quorum::Boxcar>& boxcars) const {
  std::vector<ClearedStretch> stretches;
  if (boxcars_.empty()) return stretches;
  for (const quorum::Boxcar& boxcar : boxcars) {
    const auto found = boxcars_.find(boxcar.header.first_lsn);
    if (found == boxcars_.end() || found->second.last_lsn <= floor) continue;
    if (stretches.empty() || stretches.back().pages >= kPagesOfStretch) stretches.emplace_back();
    stretches.back().last = found->second.last_lsn;
    stretches.back().pages += found->second.pages;
  }
  return stretches;
}

bool HotClears::HasMoreThan(uint64_t pages, Lsn floor) const {
  if (pages_ <= pages) return false;
  uint64_t cleared = 0;
  for (const auto& [first, boxcar] : boxcars_) {
    if (boxcar.last_lsn > floor || cleared > pages) break;
    cleared += boxcar.pages;
  }
  return cleared > pages;
}

// --- entries -------------------------------------------------------------------------------------

std::vector<ClearedStretch> PassedBy(Lsn floor, const std::vector<ClearedStretch>& waiting) {
  std::vector<ClearedStretch> passed;
  uint64_t pages = 0;
  for (const ClearedStretch& stretch : waiting) {
    if (stretch.last > floor || pages >= kPagesOfStep) break;
    passed.push_back(stretch);
    pages += stretch.pages;
  }
  return passed;
}

void ClearedEntries::Add(PageNo page, Lsn cleared) {
  INVARIANT(cleared > plan_.floor);
  const auto stretch =
      std::lower_bound(plan_.cleared.begin(), plan_.cleared.end(), cleared,
                       [](const ClearedStretch& s, Lsn lsn) { return s.last < lsn; });
  INVARIANT(stretch != plan_.cleared.end());
  pages_[static_cast<size_t>(stretch - plan_.cleared.begin())].push_back(page);
}

void ClearedEntries::Put(StoreBatch& out) const {
  for (size_t i = 0; i < pages_.size(); ++i) {
    if (pages_[i].empty()) continue;
    out.ops.push_back(PutVersion{plan_.pg, kClearedPages, plan_.timeline, plan_.cleared[i].last,
                                 VersionKind::kImage, Encode(pages_[i])});
  }
}

absl::StatusOr<std::vector<PageNo>> DecodeClearedPages(std::string_view bytes, uint64_t most) {
  auto bad = absl::InvalidArgumentError("no entry of cleared pages");
  ByteReader in(bytes);
  if (in.Int<uint8_t>() != kClearedEntryFormat) return bad;
  std::vector<PageNo> pages;
  uint64_t next = 0;
  while (in.ok() && !in.AtEnd()) {
    const uint64_t gap = in.Varint();
    const uint64_t count = in.Varint();
    constexpr uint64_t kEnd = uint64_t{std::numeric_limits<uint32_t>::max()} + 1;
    if (gap > kEnd - next || count == 0 || count > most - pages.size()) return bad;
    if (count > kEnd - next - gap) return bad;
    next += gap;
    for (const uint64_t end = next + count; next < end; ++next) {
      pages.emplace_back(static_cast<uint32_t>(next));
    }
  }
  if (!in.ok()) return bad;
  return pages;
}

}  // namespace hexad::storage_node
