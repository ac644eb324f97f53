// Sorts more lines than fit in memory. They wait in unnamed files in $TMPDIR or /var/tmp, which take about
// twice the size of the lines and their keys. SQLite does the work.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace hexad::cli {

struct PlacedLine {
  std::string text;
  size_t file = 0;  // the caller's number for it
  uint64_t line = 0;
};

// Errors: CANCELLED after Ctrl-C, and UNAVAILABLE if the files fail, as on a full disk.
class LineSorter {
 public:
  static absl::StatusOr<LineSorter> Create();

  // REQUIRES: Next was never called.
  absl::Status Add(std::string_view key, const PlacedLine& line);
  // By the bytes of their keys, and then in the order of Add. The first call sorts.
  // Nothing at the end; call it no more then.
  absl::StatusOr<std::optional<PlacedLine>> Next();

 private:
  using Statement = std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>;

  LineSorter() = default;
  absl::Status Prepare(const char* sql, Statement& statement);
  absl::Status Failure() const;

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> database_{nullptr, sqlite3_close_v2};
  Statement insert_{nullptr, sqlite3_finalize};
  Statement select_{nullptr, sqlite3_finalize};
};

}  // namespace hexad::cli
