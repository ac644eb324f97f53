#include "compute/core/deltas/page_difference.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>
#include <vector>

#include "quorum/base/check.h"
#include "quorum/log/record.h"

namespace hexad::compute {
namespace {

constexpr std::array<char, quorum::kMaxPageSize> kZeros{};

struct Range {
  size_t first = 0;
  size_t end = 0;
};

uint64_t WordAt(std::string_view bytes, size_t at) {
  uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, sizeof(word));
  return word;
}

// Eight bytes at a time, and whole blocks where it can: most of a page is as it was.
size_t NextDifference(std::string_view before, std::string_view after, size_t at) {
  constexpr size_t kBlock = 256;
  while (at + sizeof(uint64_t) <= after.size() && WordAt(before, at) == WordAt(after, at)) {
    const bool block_starts = at % kBlock < sizeof(uint64_t) && at + kBlock <= after.size();
    const bool skips = block_starts && before.substr(at, kBlock) == after.substr(at, kBlock);
    at += skips ? kBlock : sizeof(uint64_t);
  }
  while (at < after.size() && before[at] == after[at]) ++at;
  return at;
}

// A range bridges equal bytes that are no more than a range's header. So it goes on if the byte behind
// such a gap differs, and most of its bytes are never compared.
size_t EndOfRange(std::string_view before, std::string_view after, size_t first) {
  static_assert(quorum::kDeltaRangeHeaderBytes >= 3);
  for (size_t end = first + 1;;) {
    // Long ranges advance by a fixed step, so that no load waits for the previous one.
    while (end + 8 <= after.size() && before[end + 3] != after[end + 3] &&
           before[end + 7] != after[end + 7]) {
      end += 8;
    }
    size_t next = std::min(end + quorum::kDeltaRangeHeaderBytes + 1, after.size());
    while (next > end && before[next - 1] == after[next - 1]) --next;
    if (next == end) return end;
    end = next;
  }
}

struct Ranges {
  std::vector<Range> list;
  size_t log_bytes = 0;
};

// Gives up once they take more log than `most_bytes`.
Ranges RangesThatDiffer(std::string_view before, std::string_view after, size_t most_bytes) {
  constexpr size_t kUsualRanges = 64;
  Ranges ranges;
  ranges.list.reserve(kUsualRanges);
  for (size_t at = NextDifference(before, after, 0);
       at < after.size() && ranges.log_bytes <= most_bytes;) {
    const size_t end = EndOfRange(before, after, at);
    ranges.list.push_back({at, end});
    ranges.log_bytes += end - at + quorum::kDeltaRangeHeaderBytes;
    at = NextDifference(before, after, end);
  }
  return ranges;
}

// A lower bound, which is much faster to find than the ranges. The cheapest way to log two words is
// one range of two bytes.
size_t MinLogBytesOnZeros(std::string_view page) {
  static_assert(quorum::kDeltaRangeHeaderBytes >= 4);
  std::array<uint32_t, 64> words{};  // a fixed count lets the compiler vectorize the loop
  uint32_t nonzero = 0;
  for (; page.size() >= sizeof(words); page.remove_prefix(sizeof(words))) {
    std::memcpy(words.data(), page.data(), sizeof(words));
    for (const uint32_t word : words) nonzero += word != 0 ? 1 : 0;
  }
  return size_t{3} * nonzero;
}

struct Difference {
  std::vector<Range> ranges;
  bool anew = false;  // they are all of the page that is not zero
  bool image = false;
};

Difference Compare(std::string_view before, std::string_view after) {
  const std::string_view zeros(kZeros.data(), after.size());
  const bool was_empty = before == zeros;
  const size_t half = after.size() / 2;
  if (was_empty && MinLogBytesOnZeros(after) > half) return {{}, false, true};
  Ranges changed = RangesThatDiffer(before, after, was_empty ? half : SIZE_MAX);
  if (!was_empty && changed.log_bytes > after.size() / 8) {
    // Bytes that only moved cost nothing on the page as it was (RedoGenerator): so by half at least.
    Ranges filled = RangesThatDiffer(zeros, after, changed.log_bytes / 2);
    if (filled.log_bytes < changed.log_bytes / 2) return {std::move(filled.list), true, false};
  }
  return {std::move(changed.list), false, changed.log_bytes > half};
}

}  // namespace

bool TakesAnImage(std::string_view before, std::string_view after) {
  return Compare(before, after).image;
}

void WriteDifference(PageNo page, std::string_view before, std::string_view after, Mtr& mtr) {
  INVARIANT(before.size() == after.size() && after.size() == mtr.page_size());
  const Difference difference = Compare(before, after);
  if (difference.image) {
    INVARIANT(mtr.WriteImage(page, after).ok());
    return;
  }
  if (difference.anew) mtr.Clear(page);
  for (const Range& range : difference.ranges) {
    const auto offset = static_cast<uint32_t>(range.first);
    INVARIANT(mtr.Write(page, offset, after.substr(range.first, range.end - range.first)).ok());
  }
}

}  // namespace hexad::compute
