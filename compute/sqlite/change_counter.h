// SQLite's change counter, which a volume does without.
//
// SQLite counts every commit on its first page, only to learn at the next lock whether the pages that
// it holds are still right. On a volume that would be one more record for each commit, all to one page.
// So the count is not stored where other pages tell of the commit, and the look at the counter is answered from snapshots.
// Those also tell apart what a counter cannot: two histories with as many commits.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "compute/pages/database.h"

namespace hexad::compute {

// Of one connection. Not thread-safe.
class ChangeCounter {
 public:
  static constexpr size_t kHeaderBytes = 100;
  // What SQLite compares (pager.c, dbFileVers): the counter, and what follows it.
  static constexpr uint64_t kVersionAt = 24;
  static constexpr size_t kVersionBytes = 16;

  // Does `after`, written over the start of a file, change nothing but the counter? REQUIRES: no
  // longer than `before`.
  static bool OnlyCounts(std::string_view before, std::string_view after);

  // SQLite has read or written this start of the file. It notes the version then, and so do we.
  void Passed(std::string_view start, const Snapshot& snapshot);
  // What it holds of the snapshot at `before` has become that at `after`.
  void Committed(Lsn before, Lsn after);
  // It may hold pages that are not the snapshot's, such as those of a commit that failed.
  void Doubt() { read_point_.reset(); }

  // Makes `version`, as it is stored, the one that SQLite has noted if its pages are the snapshot's,
  // and another one if they are not. REQUIRES: kVersionBytes long.
  void Answer(std::span<char> version, const Snapshot& snapshot);

 private:
  std::optional<std::array<char, kVersionBytes>> noted_;
  uint64_t lineage_ = 0;
  std::optional<Lsn> read_point_;
};

}  // namespace hexad::compute
