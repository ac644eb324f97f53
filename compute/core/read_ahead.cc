#include "compute/core/read_ahead.h"

#include <algorithm>

namespace hexad::compute {

ReadAhead::Range ReadAhead::Read(PageNo page) {
  const uint64_t at = page.value();
  ++reads_;
  Reader* nearest = nullptr;
  for (Reader& reader : readers_) {
    if (reader.in_order == 0) continue;
    if (at + 1 == reader.next) return {};  // once more
    if (at >= reader.next) {
      const uint64_t skipped = at - reader.next;
      const bool continues = skipped < kGap || (skipped <= credit_ && IsActive(reader));
      if (continues && (nearest == nullptr || reader.next > nearest->next)) nearest = &reader;
    } else if (IsActive(reader) && at >= reader.first && reader.next - at <= reach()) {
      Count(reader);  // a worker that is behind
      return {};
    }
  }
  if (nearest != nullptr) return Advance(*nearest, at);
  *std::ranges::min_element(readers_, {}, &Reader::seen_at) =
      Reader{.next = at + 1, .seen_at = reads_, .in_order = 1, .first = at};
  return {};
}

void ReadAhead::Count(Reader& reader) {
  reader.seen_at = reads_;
  credit_ = std::min(credit_ + 1, reach());
}

ReadAhead::Range ReadAhead::Advance(Reader& reader, uint64_t at) {
  const uint64_t skipped = at - reader.next;
  const bool jumps = skipped >= kGap;
  if (jumps) credit_ -= skipped;
  Count(reader);
  reader.asked_to = std::max(reader.asked_to, jumps ? reader.next : at + 1);
  reader.next = at + 1;
  reader.in_order = std::min(reader.in_order + 1, kBelieved);
  if (reader.in_order < kBelieved || reader.asked_to > reader.next + reader.window / 2) return {};
  const Range range{reader.asked_to, reader.next + std::min(reader.window, limit_)};
  reader.window = std::min(reader.window * 2, std::max(limit_, kFirstWindow));
  if (range.end <= range.first) return {};
  reader.asked_to = range.end;
  return range;
}

}  // namespace hexad::compute
