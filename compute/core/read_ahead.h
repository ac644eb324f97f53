// Which pages will be wanted soon. Whoever reads pages in order, as a scan of a table does, would
// otherwise wait for a round trip at each of them.
//
// A few such readers are followed at once. One is believed after three pages in order, give or take
// the pages in between that belong to something else; from then on the window ahead of it doubles
// up to a limit, and is filled when half of it is used up.
//
// The workers of a parallel scan take turns on short ranges, and count as one reader. It may jump ahead
// by as many pages as were read in order, and the pages that it skips are fetched for the other workers.
//
// Deterministic. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>

#include "quorum/base/types.h"

namespace hexad::compute {

class ReadAhead {
 public:
  struct Range {
    uint64_t first = 0;
    uint64_t end = 0;  // not included; may lie beyond the volume's end
  };

  // `limit`: so many pages at most are read ahead of one reader.
  explicit ReadAhead(uint64_t limit) : limit_(limit) {}

  // Somebody reads this page. These should be fetched now; mostly none.
  Range Read(PageNo page);
  // The pages that were read ahead are gone.
  void Forget() { readers_ = {}; }
  uint64_t limit() const { return limit_; }

 private:
  static constexpr uint64_t kGap = 8;  // pages in between
  static constexpr int kBelieved = 3;
  static constexpr uint64_t kFirstWindow = 8;
  static constexpr uint64_t kReachInWindows = 4;  // how far apart the workers of one scan may be

  struct Reader {
    uint64_t next = 0;      // the page after the last one that it read
    uint64_t asked_to = 0;  // pages before this one were given out
    uint64_t window = kFirstWindow;
    uint64_t seen_at = 0;
    int in_order = 0;    // up to kBelieved
    uint64_t first = 0;  // the page at which it began
  };

  uint64_t reach() const { return kReachInWindows * limit_; }
  bool IsActive(const Reader& reader) const {
    return reader.in_order == kBelieved && reads_ - reader.seen_at <= limit_;
  }
  void Count(Reader& reader);
  Range Advance(Reader& reader, uint64_t at);

  const uint64_t limit_;
  std::array<Reader, 4> readers_;
  uint64_t reads_ = 0;
  uint64_t credit_ = 0;  // pages read in order, less those that jumps have skipped; at most reach()
};

}  // namespace hexad::compute
