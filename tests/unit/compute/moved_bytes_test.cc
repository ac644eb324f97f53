// Bytes that moved by one cell pointer, against a twin that tries every place and length.
#include "compute/core/deltas/moved_bytes.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>

namespace hexad::compute {
namespace {

constexpr uint32_t kPageBytes = 64;
// A shift's own bytes and one range's header: what is no longer is not worth one.
constexpr uint32_t kWorthIt = quorum::kShiftBytes + quorum::kDeltaRangeHeaderBytes;

// The length of the longest run, in `bytes` at `offset`, that stood two bytes before or behind.
uint32_t LongestMoved(std::string_view page, uint32_t offset, std::string_view bytes) {
  uint32_t longest = 0;
  for (const int moved : {-2, 2}) {
    for (uint32_t first = 0; first < bytes.size(); ++first) {
      uint32_t length = 0;
      for (uint32_t at = first; at < bytes.size(); ++at, ++length) {
        const int from = static_cast<int>(offset + at) + moved;
        if (from < 0 || from >= static_cast<int>(page.size()) || page[from] != bytes[at]) break;
      }
      longest = std::max(longest, length);
    }
  }
  return longest;
}

RC_GTEST_PROP(MovedBytes, AreTheLongestRunThatStoodBesideItsPlace, ()) {
  std::string page(kPageBytes, '\0');
  for (char& byte : page) byte = *rc::gen::element('a', 'b', 'c');
  const auto offset = *rc::gen::inRange<uint32_t>(0, kPageBytes);
  const auto length = *rc::gen::inRange<uint32_t>(1, kPageBytes - offset + 1);
  // Mostly what stands beside, with a byte changed here and there.
  std::string bytes(length, 'z');
  const int moved = *rc::gen::element(-2, 2);
  for (uint32_t at = 0; at < length; ++at) {
    const int from = static_cast<int>(offset + at) + moved;
    if (from >= 0 && from < static_cast<int>(kPageBytes)) bytes[at] = page[from];
  }
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i)
    bytes[*rc::gen::inRange<size_t>(0, length)] = 'z';

  const uint32_t longest = LongestMoved(page, offset, bytes);
  const auto found = FindMovedBytes(page, offset, bytes);
  RC_ASSERT(found.has_value() == (longest > kWorthIt));
  if (!found.has_value()) return;
  RC_ASSERT(found->length == longest);
  RC_ASSERT(found->to >= offset && found->to + longest <= offset + length);
  RC_ASSERT(found->from + longest <= kPageBytes);
  RC_ASSERT(page.substr(found->from, longest) == bytes.substr(found->to - offset, longest));
}

}  // namespace
}  // namespace hexad::compute
