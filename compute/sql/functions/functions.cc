#include "compute/sql/functions/functions.h"

#include <array>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "compute/sql/values/function_values.h"

namespace hexad::compute::sql {
namespace {

void Version(sqlite3_context* context, int, sqlite3_value**) { GiveText(context, VersionText()); }

// As timestamps are kept (time_values.h).
std::string ClockText(absl::Time time) {
  const absl::Time now = absl::FromUnixMicros(absl::ToUnixMicros(time));
  return absl::FormatTime("%E4Y-%m-%d %H:%M:%E*S", now, absl::UTCTimeZone());
}
void Clock(sqlite3_context* context, int, sqlite3_value**) {
  GiveText(context, ClockText(absl::Now()));
}

// One time for all that a transaction does.
void Now(sqlite3_context* context, int, sqlite3_value**) {
  auto& time = *static_cast<TransactionTime*>(sqlite3_user_data(context));
  if (time.text.empty()) time.text = ClockText(time.start);
  GiveText(context, time.text);
}

void CurrentDatabase(sqlite3_context* context, int, sqlite3_value**) {
  GiveText(context, *static_cast<const std::string*>(sqlite3_user_data(context)));
}

void CurrentSchema(sqlite3_context* context, int, sqlite3_value**) { GiveText(context, "public"); }

// SQLite's is an integer of 64 bits.
void Random(sqlite3_context* context, int, sqlite3_value**) {
  uint64_t bits = 0;
  sqlite3_randomness(sizeof bits, &bits);
  sqlite3_result_double(context, std::ldexp(static_cast<double>(bits >> 11), -53));
}

// LIMIT null is none.
template <bool kOffset>
void Bound(sqlite3_context* context, int, sqlite3_value** values) {
  const int64_t number = sqlite3_value_int64(values[0]);
  if (IsNull(values[0])) return sqlite3_result_int64(context, kOffset ? 0 : -1);
  if (number >= 0) return sqlite3_result_int64(context, number);
  GiveError(context, kOffset ? "OFFSET must not be negative" : "LIMIT must not be negative");
}

constexpr std::array kFunctions = {
    SqlFunction{"version", 0, Version},
    SqlFunction{"clock_timestamp", 0, Clock, 0},
    SqlFunction{"random", 0, Random, 0},
    SqlFunction{"pg_limit", 1, Bound<false>},
    SqlFunction{"pg_offset", 1, Bound<true>},
    SqlFunction{"current_database", 0, CurrentDatabase},
    SqlFunction{"current_catalog", 0, CurrentDatabase},
    SqlFunction{"current_schema", 0, CurrentSchema},
};
constexpr std::array kOfTransaction = {SqlFunction{"now", 0, Now, 0}};

}  // namespace

std::string VersionText() {
  const std::string_view number = kServerVersion.substr(0, kServerVersion.find(' '));
  return absl::StrCat("PostgreSQL ", std::string(number), " compatible, SQLite ",
                      sqlite3_libversion(), " on Hexad");
}

void AddFunctions(sqlite3* db, const std::string& database, TransactionTime* time) {
  AddAll(db, kOfTransaction, time);
  AddAll(db, kFunctions, &database);
}

}  // namespace hexad::compute::sql
