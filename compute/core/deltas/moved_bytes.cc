#include "compute/core/deltas/moved_bytes.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

constexpr uint32_t kPointerBytes = 2;
// A shift may cut a range in two, whose second half has a header of its own.
constexpr uint32_t kShiftCosts = quorum::kShiftBytes + quorum::kDeltaRangeHeaderBytes;

struct Run {
  size_t first = 0;
  size_t length = 0;
};

// The first of the longest runs of equal bytes, if it is longer than kShiftCosts. A run that beats the
// best one so far must cover the next probe, so most bytes that differ are never looked at.
Run LongestEqual(std::string_view a, std::string_view b) {
  const size_t size = std::min(a.size(), b.size());
  Run longest;
  size_t to_beat = kShiftCosts;
  for (size_t probe = to_beat; probe < size; probe += to_beat + 1) {
    if (a[probe] != b[probe]) continue;
    size_t first = probe;
    while (first > 0 && a[first - 1] == b[first - 1]) --first;
    const auto differ = std::mismatch(a.begin() + probe, a.begin() + size, b.begin() + probe).first;
    probe = static_cast<size_t>(differ - a.begin());
    if (probe - first <= to_beat) continue;
    longest = {first, probe - first};
    to_beat = longest.length;
  }
  return longest;
}

}  // namespace

std::optional<quorum::Shift> FindMovedBytes(std::string_view page, uint32_t offset,
                                            std::string_view bytes) {
  INVARIANT(offset <= page.size() && bytes.size() <= page.size() - offset);
  if (bytes.size() <= kShiftCosts) return std::nullopt;
  // Up: a pointer came in before them. The page's first bytes have nothing before them.
  const uint32_t skipped = offset < kPointerBytes ? kPointerBytes - offset : 0;
  const uint32_t up_from = offset + skipped - kPointerBytes;
  const Run up = LongestEqual(bytes.substr(skipped), page.substr(up_from));
  const auto down_from = std::min<uint32_t>(offset + kPointerBytes, page.size());
  const Run down = LongestEqual(bytes, page.substr(down_from));
  if (std::max(up.length, down.length) == 0) return std::nullopt;

  const bool is_up = up.length >= down.length;
  const Run& run = is_up ? up : down;
  const auto from = static_cast<uint32_t>((is_up ? up_from : down_from) + run.first);
  return quorum::Shift{from, is_up ? from + kPointerBytes : from - kPointerBytes,
                       static_cast<uint32_t>(run.length)};
}

}  // namespace hexad::compute
