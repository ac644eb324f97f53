#include "cli/dynamodb/line_sorter.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// The cache's size, here 64 MiB, is also that of each sorted run.
constexpr char kSorterSetup[] =
    "PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; PRAGMA page_size = 65536;"
    "PRAGMA cache_size = -65536; CREATE TABLE lines (key, text, file, line); BEGIN";
constexpr int kStepsPerInterruptCheck = 10'000;

bool BindBytes(sqlite3_stmt* statement, int index, std::string_view bytes) {
  return sqlite3_bind_blob64(statement, index, bytes.data(), bytes.size(), SQLITE_STATIC) ==
         SQLITE_OK;
}

bool BindNumber(sqlite3_stmt* statement, int index, uint64_t number) {
  return sqlite3_bind_int64(statement, index, static_cast<sqlite3_int64>(number)) == SQLITE_OK;
}

std::string ColumnBytes(sqlite3_stmt* statement, int index) {
  const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, index));
  if (bytes == nullptr) return "";
  return {bytes, static_cast<size_t>(sqlite3_column_bytes(statement, index))};
}

}  // namespace

absl::StatusOr<LineSorter> LineSorter::Create() {
  LineSorter sorter;
  sqlite3* database = nullptr;
  const int opened = sqlite3_open("", &database);
  sorter.database_.reset(database);
  if (opened != SQLITE_OK ||
      sqlite3_exec(database, kSorterSetup, nullptr, nullptr, nullptr) != SQLITE_OK) {
    return sorter.Failure();
  }
  sqlite3_progress_handler(
      database, kStepsPerInterruptCheck, [](void* /*unused*/) { return Interrupted() ? 1 : 0; },
      nullptr);
  RETURN_IF_ERROR(sorter.Prepare("INSERT INTO lines VALUES (?, ?, ?, ?)", sorter.insert_));
  RETURN_IF_ERROR(
      sorter.Prepare("SELECT text, file, line FROM lines ORDER BY key, rowid", sorter.select_));
  return sorter;
}

absl::Status LineSorter::Add(std::string_view key, const PlacedLine& line) {
  sqlite3_stmt* insert = insert_.get();
  const bool is_added = BindBytes(insert, 1, key) && BindBytes(insert, 2, line.text) &&
                        BindNumber(insert, 3, line.file) && BindNumber(insert, 4, line.line) &&
                        sqlite3_step(insert) == SQLITE_DONE && sqlite3_reset(insert) == SQLITE_OK;
  return is_added ? absl::OkStatus() : Failure();
}

absl::StatusOr<std::optional<PlacedLine>> LineSorter::Next() {
  const int result = sqlite3_step(select_.get());
  if (result == SQLITE_DONE) return std::nullopt;
  if (result != SQLITE_ROW) return Failure();
  return PlacedLine{ColumnBytes(select_.get(), 0),
                    static_cast<size_t>(sqlite3_column_int64(select_.get(), 1)),
                    static_cast<uint64_t>(sqlite3_column_int64(select_.get(), 2))};
}

absl::Status LineSorter::Prepare(const char* sql, Statement& statement) {
  sqlite3_stmt* prepared = nullptr;
  if (sqlite3_prepare_v2(database_.get(), sql, -1, &prepared, nullptr) != SQLITE_OK)
    return Failure();
  statement.reset(prepared);
  return absl::OkStatus();
}

absl::Status LineSorter::Failure() const {
  if (Interrupted()) return absl::CancelledError("interrupted");
  return absl::UnavailableError(
      absl::StrCat("sorting failed: ", sqlite3_errmsg(database_.get()),
                   "; $TMPDIR or /var/tmp needs space for at least twice the unpacked files"));
}

}  // namespace hexad::cli
