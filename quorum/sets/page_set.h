// A set of page numbers, stored as ranges.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "quorum/base/types.h"

namespace hexad::quorum {

class PageSet {
 public:
  static constexpr uint32_t kEnd = UINT32_MAX;  // never a member

  struct Range {
    uint32_t first = 0;
    uint32_t end = 0;
    friend bool operator==(const Range&, const Range&) = default;
  };

  // REQUIRES: no range that was added before starts above this one.
  void Append(Range range);
  // Keeps the lowest ranges.
  void LimitRanges(size_t count);

  bool Contains(PageNo page) const;
  bool empty() const { return ranges_.empty(); }
  uint64_t size() const { return size_; }
  const std::vector<Range>& ranges() const { return ranges_; }

  friend PageSet Union(const PageSet& a, const PageSet& b);
  friend PageSet Intersection(const PageSet& a, const PageSet& b);
  friend bool operator==(const PageSet&, const PageSet&) = default;

 private:
  std::vector<Range> ranges_;  // sorted and not empty, with a gap between any two
  uint64_t size_ = 0;          // the pages in `ranges_`
};

}  // namespace hexad::quorum
