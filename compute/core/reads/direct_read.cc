#include "compute/core/reads/direct_read.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/whole_page.h"

namespace hexad::compute {
namespace {

// A small read starts no run, because a single read is hedged. It may join one that is in flight.
bool WaitsForRuns(const DirectRead& read, const FileTier& file) {
  if (!file.AcceptsRuns()) return false;
  return read.pages.size() >= file.run_pages / 16 ||
         std::ranges::all_of(read.missing,
                             [&](PageNo page) { return file.index.IsExpected(page); });
}

}  // namespace

bool DirectRead::Start(const PageCache& memory, const FileTier* file,
                       const DirectRequest& request) {
  INVARIANT(pages.empty() && request.path != ReadPath::kReadPages);
  std::vector<std::pair<std::string_view, size_t>> copies;  // none is made for a read that fails
  pages.reserve(request.targets.size());
  for (const auto& [page, offset] : request.targets) {
    pages.push_back(page);
    if (const KeptPage* kept = memory.Peek(page)) {
      if (kept->page_lsn > read_point) return false;
      copies.emplace_back(kept->image, offset);
    } else if (file == nullptr) {
      return false;
    } else if (const CacheEntry* entry = file->index.FindPending(page)) {
      if (entry->page_lsn > read_point) return false;
      pending.emplace_back(*entry, offset);
    } else if (const std::optional<CacheSlot> slot = file->Locate(page)) {
      if (file->index.ExpiresSoon(*slot)) return false;  // from memory, it will be stored again
      from_file.push_back({page, *slot, offset});
    } else {
      missing.push_back(page);
    }
  }
  may_wait = request.path == ReadPath::kDirectOrFetch;
  if (!missing.empty()) return may_wait && WaitsForRuns(*this, *file);
  ahead.assign(request.ahead.begin(), request.ahead.end());
  if (!from_file.empty()) SOMETIMES(direct_read_of_the_cache_file);
  for (const auto& [image, offset] : copies) {
    INVARIANT(offset + image.size() <= request.buffer.size());
    image.copy(&request.buffer[offset], image.size());
  }
  return true;
}

bool DirectRead::ExpandPending(uint32_t page_size, std::span<char> buffer) const {
  return std::ranges::all_of(pending, [&](const auto& target) {
    const auto& [entry, offset] = target;
    INVARIANT(offset + page_size <= buffer.size());
    const quorum::PageRead sent{entry.page_lsn, Lsn(), entry.image, 0, entry.form};
    return quorum::WritePage(sent, entry.page, buffer.subspan(offset, page_size)).ok();
  });
}

}  // namespace hexad::compute
