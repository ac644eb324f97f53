#include "tests/sim/checkers/sql_database.h"

#include <sstream>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::sim {
namespace {

// SQLite's file format, section 1.3: the change counter, and its value when the rest of the header
// was written. They count connections, too: each that sets auto_vacuum writes it again.
constexpr std::pair<size_t, size_t> kCounters[] = {{24, 4}, {92, 4}};

std::string WithoutCounters(std::string image) {
  for (const auto& [at, bytes] : kCounters) {
    if (at + bytes <= image.size()) image.replace(at, bytes, bytes, '\0');
  }
  return image;
}

size_t ReadNumber(std::string_view bytes, size_t at, size_t length) {
  size_t number = 0;
  for (const char byte : bytes.substr(at, length))
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

// Offsets and lengths: the ends of free-list trunks and of overflow pages, and the unallocated regions
// of b-tree pages (sections 1.5 to 1.7). SQLite can make each from a free page without clearing it.
// A cached free page can hold what a rolled-back transaction wrote, in spite of secure_delete.
std::vector<std::pair<size_t, size_t>> UnusedBytes(SqliteSession& session, std::string_view image) {
  const size_t page_size = ReadNumber(image, 16, 2) == 1 ? 65536 : ReadNumber(image, 16, 2);
  std::vector<std::pair<size_t, size_t>> unused;
  for (size_t trunk = ReadNumber(image, 32, 4); trunk != 0;) {
    const size_t at = (trunk - 1) * page_size;
    const size_t used = 8 + 4 * ReadNumber(image, at + 4, 4);
    unused.emplace_back(at + used, page_size - used);
    trunk = ReadNumber(image, at, 4);
  }
  std::string rows;
  INVARIANT(session.Run("select pageno, unused from dbstat where pagetype = 'overflow'", rows) ==
            SQLITE_OK);
  std::istringstream numbers(rows);
  for (size_t page = 0, length = 0; numbers >> page >> length;) {
    unused.emplace_back(page * page_size - length, length);
  }
  std::string tree_rows;
  INVARIANT(session.Run("select pageno, iif(pagetype = 'leaf', 8, 12) + 2 * ncell from dbstat "
                        "where pagetype <> 'overflow'",
                        tree_rows) == SQLITE_OK);
  std::istringstream tree_numbers(tree_rows);
  for (size_t page = 0, used = 0; tree_numbers >> page >> used;) {
    const size_t at = (page - 1) * page_size;
    const size_t header = page == 1 ? 100 : at;
    const size_t cells = ReadNumber(image, header + 5, 2);
    unused.emplace_back(header + used, at + (cells == 0 ? page_size : cells) - header - used);
  }
  return unused;
}

}  // namespace

void SqlDatabaseChecker::See(const Event& event) {
  if (const auto* begun = std::get_if<SqlBegun>(&event)) {
    statements_[begun->number] = *begun->statements;
  } else if (const auto* ended = std::get_if<SqlEnded>(&event)) {
    if (ended->fate == SqlFate::kRefused) statements_.erase(ended->number);
    if (ended->fate == SqlFate::kCommitted) told_[ended->number] = *ended->answer;
  } else if (const auto* answered = std::get_if<SqlAnswered>(&event)) {
    const Answer answer{*answered->query, *answered->answer};
    if (!applied_.empty() && applied_.back() == answered->newest) {
      Ask(answered->newest, answer);
    } else {
      asked_[answered->newest].push_back(answer);
    }
  } else if (const auto* seen = std::get_if<SqlDatabaseSeen>(&event)) {
    OnSeen(*seen);
  }
}

void SqlDatabaseChecker::OnSeen(const SqlDatabaseSeen& seen) {
  Expect(*seen.integrity == "ok\n", "process ", seen.process,
         " finds the database broken: ", *seen.integrity);
  if (seen.ledger->size() < applied_.size()) return;  // told late: later ones were compared
  while (applied_.size() < seen.ledger->size() && !failure().has_value()) {
    Apply((*seen.ledger)[applied_.size()]);
  }
  if (!failure().has_value()) ComparePages(seen);
}

void SqlDatabaseChecker::Apply(uint64_t number) {
  const auto transaction = statements_.extract(number);
  if (transaction.empty()) {
    return Fail(
        absl::StrCat("transaction ", number, " is in the database, and nobody asked for it"));
  }
  std::string answer;
  plain_.Run("begin");
  const int ran = plain_.RunAll(transaction.mapped(), answer);
  Expect(ran == SQLITE_OK && plain_.Run("commit") == SQLITE_OK, "plain SQLite refuses transaction ",
         number, ": ", sqlite3_errmsg(plain_.db()));
  applied_.push_back(number);
  if (const auto told = told_.extract(number); !told.empty()) {
    Expect(told.mapped() == answer, "transaction ", number, " was answered\n", told.mapped(),
           "and plain SQLite answers\n", answer);
  }
  for (const Answer& asked : asked_[number]) Ask(number, asked);
  asked_.erase(number);
}

void SqlDatabaseChecker::Ask(uint64_t newest, const Answer& answer) {
  std::string plain;
  Expect(plain_.Run(answer.query, plain) == SQLITE_OK && plain == answer.told, "after transaction ",
         newest, " \"", answer.query, "\" was answered\n", answer.told,
         "and plain SQLite answers\n", plain);
}

void SqlDatabaseChecker::ComparePages(const SqlDatabaseSeen& seen) {
  const std::string want = WithoutCounters(plain_.Image());
  std::string got = WithoutCounters(std::string(seen.image));
  if (got != want && got.size() == want.size()) {
    for (const auto& [at, length] : UnusedBytes(plain_, want))
      got.replace(at, length, want, at, length);
  }
  if (got == want) return;
  size_t at = 0;
  while (at < want.size() && at < got.size() && want[at] == got[at]) ++at;
  Fail(absl::StrCat("process ", seen.process, " finds a database of ", got.size(), " bytes after ",
                    applied_.size(), " transactions; plain SQLite makes one of ", want.size(),
                    ", and they differ from byte ", at, " on"));
}

}  // namespace hexad::sim
