// From an MTR to the page changes that the volume writer links and numbers.
//
// An MTR is seen whole or not at all, so its log says what it comes to, not how it went. All
// changes of a page become one record: a delta with several ranges (later bytes win), a shift if
// bytes among them only moved, or an image if there was one or if the ranges take 15/16 of
// a page. A page that is cleared is a new page with what is written to it afterwards. Its
// truncates become one, the lowest, which comes first; what a later truncate undoes is left out.
// Pages follow in their order, so that each PG's part of them is one run.
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "compute/core/mtr.h"
#include "compute/core/page_cache.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::compute {

// What an MTR does to pages.
struct PagesOfMtr {
  // Whose bytes count for it, each once, in page order: what must be cached before Generate. Not
  // those that it clears.
  std::vector<PageNo> read;
  std::optional<PageNo> highest;  // that it writes or clears
};
PagesOfMtr PagesOf(const Mtr& mtr);

class RedoGenerator {
 public:
  RedoGenerator(uint32_t page_size, uint32_t pages_per_pg);

  // The changes, each with its page's last LSN before the MTR. Valid until the next call, while
  // `mtr` lives. A truncate becomes one record per PG that it touches; an MTR that changes nothing
  // (a truncate beyond the volume's end) becomes a nop. REQUIRES: the pages of PagesOf(mtr).read
  // are cached; !mtr.empty().
  std::span<const quorum::PageChange> Generate(const Mtr& mtr, PageCache& cache, size_t pg_count);

  // Gives back what the changes took; they end. After a large MTR that is as much as it wrote.
  void Forget();

 private:
  using Writes = std::span<const uint32_t>;  // to one page: indices into mtr.changes(), in order

  void Order(const Mtr& mtr);
  void AddTruncate(PageNo new_page_count, size_t pg_count);
  void AddPage(const Mtr& mtr, Writes writes, PageCache& cache);
  // Each makes the payload from the page as it was, and says of what kind. Rising: the writes do
  // not overlap, and what a shift of the page can bring is left out. Painted: one over the other.
  quorum::RecordKind JoinRising(const Mtr& mtr, Writes writes, std::string_view before,
                                std::string& payload) const;
  quorum::RecordKind JoinPainted(const Mtr& mtr, Writes writes, std::string_view before,
                                 std::string& payload);
  void AddNewPage(const Mtr& mtr, Writes writes);
  void Paint(const Mtr& mtr, Writes writes, std::string_view before);

  uint32_t page_size_;
  uint32_t pages_per_pg_;
  std::vector<quorum::PageChange> changes_;
  std::deque<std::string> payloads_;  // stable addresses for `changes_`
  std::vector<uint32_t> order_;       // the writes that count, by page, then as they came
  std::optional<PageNo> truncated_from_;
  const std::string zeros_;  // one page
  std::string canvas_;       // one page, painted
  std::string touched_;      // one byte per byte of the page
};

}  // namespace hexad::compute
