// A history as bytes, on disks and between processes.
//
// Most branches of a history begin as it does, or as another branch. So each path is told as the
// path that it leaves (`parent`: 0 is the head's, i the i-th branch's), how many steps it shares
// with that one, and its own steps. All numbers are varints, but for claimants.
//
//   history   path, number of branches, branches
//   branch    parent, shared, path, end, its tail as its distance below, left_by
//   path      number of steps, steps
//   step      flags: 1 backtracked, 2 another timeline than the step before, 4 empty
//             timeline, 8 bytes, if flagged; epoch number, claimant (8 bytes)
//             first_lsn, as its distance above the last_lsn before
//             all but the newest: last_lsn as its distance above first_lsn, unless it is empty;
//             the tail as its distance below last_lsn
//
// A thousand branches that part one after the other take about 60 bytes each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/log/pg_path.h"

namespace hexad::quorum {

void AppendHistory(std::string& bytes, const PgPath& history);
// Everything that PgPath::Check() asks for holds of what it returns. INVALID_ARGUMENT.
absl::StatusOr<PgPath> ReadHistory(std::string_view bytes);

// What of each of several paths was told with one before it. They must live as long as this.
class ToldPaths {
 public:
  struct Shared {
    size_t parent = 0;  // the number of that path
    size_t steps = 0;   // how many of the first ones
  };
  Shared Add(const Path& path);

 private:
  std::vector<const Path::Closed::Item*> first_;              // the first path's steps, by position
  std::unordered_map<const Path::Closed::Item*, size_t> by_;  // all others
  size_t count_ = 0;
};

// Puts together paths that are told one after the other, so that they share what they have in
// common, also if each is told as a whole.
class PathReader {
 public:
  // `steps` and `tails`: what follows the first `shared` steps of the path number `parent`.
  absl::StatusOr<Path> Read(size_t parent, size_t shared, const std::vector<PathStep>& steps,
                            const std::vector<Lsn>& tails);
  const std::vector<Path>& read() const { return read_; }

 private:
  std::vector<Path> read_;
};

}  // namespace hexad::quorum
