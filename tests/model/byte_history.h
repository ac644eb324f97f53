// The reference model of deferred writes: which contents a file may have after a crash.
//
// A deferrable overwrite may be missing, but only as a whole, and only if every later change of its
// bytes is missing too. No other change may be. The model knows neither pages nor windows, so it does not
// predict which writes are missing: it explains the bytes that were found.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "quorum/base/check.h"

namespace hexad::compute::files {

// Of one file.
class ByteHistory {
 public:
  // A write, a hole or a truncation.
  struct Change {
    uint64_t number = 0;  // of its operation
    uint64_t begin = 0;
    uint64_t end = 0;
    std::optional<std::string> replaced = std::nullopt;  // only if it may be missing

    bool Overlaps(uint64_t from, uint64_t to) const {
      return std::max(begin, from) < std::min(end, to);
    }
  };
  using Numbers = std::set<uint64_t>;

  void Add(Change change) {
    INVARIANT(changes_.empty() || changes_.back().number < change.number);
    changes_.push_back(std::move(change));
  }

  // `bytes` has all changes up to operation `last`. Undoes as few of them as it takes to get `found`, and
  // returns their numbers. If the two still differ then, no crash may leave `found`.
  Numbers UndoMissing(uint64_t last, std::string_view found, std::string& bytes) const {
    const Changes done(changes_.begin(),
                       std::ranges::upper_bound(changes_, last, {}, &Change::number));
    Numbers missing;
    while (bytes.size() == found.size() && bytes != found) {
      const auto at =
          static_cast<uint64_t>(std::ranges::mismatch(found, bytes).in1 - found.begin());
      // The last change of a byte that differs must be missing, so there is nothing to search.
      const auto newest = std::find_if(done.rbegin(), done.rend(), [&](const Change& change) {
        return change.Overlaps(at, at + 1) && !missing.contains(change.number);
      });
      if (newest == done.rend() || !Undo({newest.base() - 1, done.end()}, bytes, missing)) break;
    }
    return missing;
  }

 private:
  using Changes = std::span<const Change>;

  // Undoes the first change, and before it the others that overlap it. False: one may not be missing.
  static bool Undo(Changes changes, std::string& bytes, Numbers& missing) {
    const Change& first = changes.front();
    if (!first.replaced.has_value()) return false;
    for (Changes later = changes.subspan(1); !later.empty(); later = later.subspan(1)) {
      const bool covers =
          later.front().Overlaps(first.begin, first.end) && !missing.contains(later.front().number);
      if (covers && !Undo(later, bytes, missing)) return false;
    }
    bytes.replace(first.begin, first.replaced->size(), *first.replaced);
    missing.insert(first.number);
    return true;
  }

  std::vector<Change> changes_;  // by ascending number
};

}  // namespace hexad::compute::files
