#include "quorum/sets/page_set.h"

#include <algorithm>
#include <iterator>

#include "quorum/base/check.h"

namespace hexad::quorum {

void PageSet::Append(Range range) {
  if (range.first >= range.end) return;
  if (ranges_.empty() || ranges_.back().end < range.first) {
    ranges_.push_back({range.first, range.first});
  }
  Range& last = ranges_.back();
  INVARIANT(last.first <= range.first);
  if (range.end <= last.end) return;
  size_ += range.end - last.end;
  last.end = range.end;
}

void PageSet::LimitRanges(size_t count) {
  for (; ranges_.size() > count; ranges_.pop_back()) {
    size_ -= ranges_.back().end - ranges_.back().first;
  }
}

bool PageSet::Contains(PageNo page) const {
  const auto range = std::ranges::upper_bound(ranges_, page.value(), {}, &Range::end);
  return range != ranges_.end() && range->first <= page.value();
}

PageSet Union(const PageSet& a, const PageSet& b) {
  std::vector<PageSet::Range> all;
  std::ranges::merge(a.ranges_, b.ranges_, std::back_inserter(all), {}, &PageSet::Range::first,
                     &PageSet::Range::first);
  PageSet either;
  for (const PageSet::Range range : all) either.Append(range);
  return either;
}

PageSet Intersection(const PageSet& a, const PageSet& b) {
  PageSet both;
  auto left = a.ranges_.begin();
  auto right = b.ranges_.begin();
  while (left != a.ranges_.end() && right != b.ranges_.end()) {
    both.Append({std::max(left->first, right->first), std::min(left->end, right->end)});
    ++(left->end < right->end ? left : right);
  }
  return both;
}

}  // namespace hexad::quorum
