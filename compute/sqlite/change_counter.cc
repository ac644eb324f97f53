#include "compute/sqlite/change_counter.h"

#include <algorithm>
#include <functional>

namespace hexad::compute {
namespace {

// SQLite's file format, section 1.3. The header's page count is valid while the two are equal.
constexpr size_t kCounterAt = 24;
constexpr size_t kCopyOfCounterAt = 92;
constexpr size_t kCounterBytes = 4;

}  // namespace

bool ChangeCounter::OnlyCounts(std::string_view before, std::string_view after) {
  const auto same = [&](size_t from, size_t end) {
    return before.substr(from, end - from) == after.substr(from, end - from);
  };
  return after.size() >= kHeaderBytes && same(0, kCounterAt) &&
         same(kCounterAt + kCounterBytes, kCopyOfCounterAt) &&
         same(kCopyOfCounterAt + kCounterBytes, after.size());
}

void ChangeCounter::Passed(std::string_view start, const Snapshot& snapshot) {
  if (start.size() < kHeaderBytes) return;
  start.copy(noted_.emplace().data(), kVersionBytes, kVersionAt);
  lineage_ = snapshot.lineage;
  read_point_ = snapshot.read_point;
}

void ChangeCounter::Committed(Lsn before, Lsn after) {
  if (read_point_ == before) read_point_ = after;
}

void ChangeCounter::Answer(std::span<char> version, const Snapshot& snapshot) {
  if (!noted_.has_value()) return;  // SQLite's is zeros then, which no database's is
  if (lineage_ == snapshot.lineage && read_point_ == snapshot.read_point) {
    std::ranges::copy(*noted_, version.begin());
  } else {
    std::ranges::transform(*noted_, version.begin(), std::bit_not<char>());
    Doubt();  // of an empty database it reads no page, and keeps one of its own making
  }
}

}  // namespace hexad::compute
