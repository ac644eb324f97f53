#include "compute/sql/catalogue/sequences.h"

#include <array>
#include <map>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

constexpr int64_t kWrittenAhead = 32;  // as PostgreSQL's SEQ_LOG_VALS

struct Sequence {
  std::string made;  // another one each time that it starts
  int64_t last = 0;
};

// The id given last of each sequence. One process writes to a volume, and one of its connections at
// a time.
class Given {
 public:
  static Given& InThisProcess() {
    static auto* const given = new Given;
    return *given;
  }
  int64_t Next(const std::string& sequence, int64_t after) {
    const absl::MutexLock lock(&mutex_);
    return ++last_.try_emplace(sequence, after).first->second;
  }

 private:
  absl::Mutex mutex_;
  std::map<std::string, int64_t> last_ ABSL_GUARDED_BY(mutex_);
};

// One row of a query, or none. An SQLite result code.
int Ask(sqlite3* db, const std::string& sql, const std::string& table, Sequence& found) {
  sqlite3_stmt* made = nullptr;
  const int prepared = sqlite3_prepare_v2(db, sql.c_str(), -1, &made, nullptr);
  const StatementPtr statement(made);
  if (prepared != SQLITE_OK) return prepared;
  sqlite3_bind_text(made, 1, table.c_str(), -1, SQLITE_STATIC);
  if (sqlite3_bind_parameter_count(made) > 1) {
    sqlite3_bind_text(made, 2, found.made.c_str(), -1, SQLITE_STATIC);
    sqlite3_bind_int64(made, 3, found.last);
  }
  const int result = sqlite3_step(made);
  if (result != SQLITE_ROW) return result;
  found.made = TextOf(sqlite3_column_value(made, 0));
  found.last = sqlite3_column_int64(made, 1);
  return result;
}

int Read(sqlite3* db, const std::string& table, Sequence& sequence) {
  const int result =
      Ask(db, "select made, last from hexad_sequence where name = ?", table, sequence);
  if (result != SQLITE_DONE) return result;
  return Ask(db,
             absl::StrCat("select hex(randomblob(8)), max(rowid) from ", QuotedName(table),
                          " where ?1 is not null"),
             table, sequence);
}

// SQLite keeps what was read with the name for as long as the statement runs, and no longer.
void NextId(sqlite3_context* context, int, sqlite3_value** values) {
  const auto& database = *static_cast<const std::string*>(sqlite3_user_data(context));
  sqlite3* const db = sqlite3_context_db_handle(context);
  const std::string table(TextOf(values[0]));
  auto* sequence = static_cast<Sequence*>(sqlite3_get_auxdata(context, 0));
  std::unique_ptr<Sequence> read;
  if (sequence == nullptr) {
    read = std::make_unique<Sequence>();
    if (Read(db, table, *read) != SQLITE_ROW) return GiveError(context, sqlite3_errmsg(db));
    sequence = read.get();
  }
  const int64_t id = Given::InThisProcess().Next(database + "/" + sequence->made, sequence->last);
  if (const int64_t largest = sqlite3_value_int64(values[1]); id > largest) {
    return GiveError(
        context, absl::StrCat("nextval: reached maximum value of the sequence of \"", table, "\" (",
                              largest, "); copy the rows to a table with a BIGSERIAL"));
  }
  if (id > sequence->last) {
    sequence->last = id + kWrittenAhead - 1;
    const char* const write = "insert or replace into hexad_sequence values (?, ?, ?)";
    if (Ask(db, write, table, *sequence) != SQLITE_DONE) {
      return GiveError(context, sqlite3_errmsg(db));
    }
  }
  sqlite3_result_int64(context, id);
  if (read == nullptr) return;
  sqlite3_set_auxdata(context, 0, read.release(),
                      [](void* old) { delete static_cast<Sequence*>(old); });
}

constexpr std::array kFunctions = {SqlFunction{"pg_next_id", 2, NextId, 0}};

}  // namespace

int64_t LargestId(uint32_t type) {
  if (type == kInt2) return INT16_MAX;
  if (type == kInt4) return INT32_MAX;
  return type == kInt8 ? INT64_MAX : 0;
}

std::string StartSequence(std::string_view table) {
  return absl::StrCat("insert or replace into hexad_sequence values (", QuotedText(table),
                      ", hex(randomblob(8)), 0)");
}

std::string RenameSequence(std::string_view from, std::string_view to) {
  return absl::StrCat("update or replace hexad_sequence set name = ", QuotedText(to),
                      " where name = ", QuotedText(from));
}

void AddSequences(sqlite3* db, const std::string& database) { AddAll(db, kFunctions, &database); }

}  // namespace hexad::compute::sql
