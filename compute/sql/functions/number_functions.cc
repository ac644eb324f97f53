// Functions of numbers and truths that SQLite lacks, and what / and % become (division.cc).
#include <array>
#include <cmath>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/values/function_values.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

bool IsWhole(sqlite3_value* value) { return sqlite3_value_numeric_type(value) == SQLITE_INTEGER; }

// True: there is a result, which is null or the error.
bool IsOverNothing(sqlite3_context* context, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return true;
  if (IsNoNumber(context, values[0]) || IsNoNumber(context, values[1])) return true;
  if (sqlite3_value_double(values[1]) != 0) return false;
  GiveError(context, "division by zero");
  return true;
}

void Remainder(sqlite3_context* context, int, Values values) {
  if (IsOverNothing(context, values)) return;
  if (IsWhole(values[0]) && IsWhole(values[1])) {
    const int64_t by = sqlite3_value_int64(values[1]);  // of -1 the processor makes an overflow
    return sqlite3_result_int64(context, by == -1 ? 0 : sqlite3_value_int64(values[0]) % by);
  }
  const double number = sqlite3_value_double(values[0]);
  const double by = sqlite3_value_double(values[1]);
  const double rest = number - std::trunc(NumericOf(number / by)) * by;
  sqlite3_result_double(context, std::abs(rest) < std::abs(number) * 1e-15 ? 0 : rest);
}

void Quotient(sqlite3_context* context, int, Values values) {
  if (IsOverNothing(context, values)) return;
  if (!IsWhole(values[0]) || !IsWhole(values[1])) {
    return sqlite3_result_double(context,
                                 sqlite3_value_double(values[0]) / sqlite3_value_double(values[1]));
  }
  const int64_t number = sqlite3_value_int64(values[0]);
  const int64_t by = sqlite3_value_int64(values[1]);
  const bool fits = by != -1 || number != std::numeric_limits<int64_t>::min();
  fits ? sqlite3_result_int64(context, number / by) : GiveError(context, "bigint out of range");
}

void WholeQuotient(sqlite3_context* context, int, Values values) {
  if (IsOverNothing(context, values)) return;
  const double quotient = sqlite3_value_double(values[0]) / sqlite3_value_double(values[1]);
  sqlite3_result_double(context, std::trunc(NumericOf(quotient)));
}

// trunc(x, digits)
void Truncate(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  const double scale = std::pow(10.0, sqlite3_value_double(values[1]));
  const double number = sqlite3_value_double(values[0]);
  const double cut = std::trunc(NumericOf(number * scale)) / scale;
  std::isfinite(cut) ? sqlite3_result_double(context, cut)
                     : sqlite3_result_value(context, values[0]);
}

void CubeRoot(sqlite3_context* context, int, Values values) {
  if (!IsNull(values[0]))
    sqlite3_result_double(context, std::cbrt(sqlite3_value_double(values[0])));
}

// SQLite's give nulls where there is no result.
void SquareRoot(sqlite3_context* context, int, Values values) {
  const double number = sqlite3_value_double(values[0]);
  if (IsNull(values[0])) return;
  if (number < 0) return GiveError(context, "cannot take square root of a negative number");
  sqlite3_result_double(context, std::sqrt(number));
}
template <bool kDecimal>
void Logarithm(sqlite3_context* context, int, Values values) {
  const double number = sqlite3_value_double(values[0]);
  if (IsNull(values[0])) return;
  if (number == 0) return GiveError(context, "cannot take logarithm of zero");
  if (number < 0) return GiveError(context, "cannot take logarithm of a negative number");
  sqlite3_result_double(context, kDecimal ? std::log10(number) : std::log(number));
}

void ToHex(sqlite3_context* context, int, Values values) {
  if (!IsNull(values[0]))
    GiveText(context, absl::StrCat(absl::Hex(sqlite3_value_int64(values[0]))));
}

// bool_or() and bool_and(); over a window, values are taken away again.
struct Truths {
  int64_t yes;
  int64_t no;
};
template <int kSign>
void Count(sqlite3_context* context, int, Values values) {
  auto* const truths = static_cast<Truths*>(sqlite3_aggregate_context(context, sizeof(Truths)));
  if (truths == nullptr) return sqlite3_result_error_nomem(context);
  if (IsNull(values[0])) return;
  (sqlite3_value_int64(values[0]) != 0 ? truths->yes : truths->no) += kSign;
}
template <bool kAll>
void GiveTruth(sqlite3_context* context) {
  const auto* const truths = static_cast<Truths*>(sqlite3_aggregate_context(context, 0));
  if (truths == nullptr || truths->yes + truths->no == 0) return sqlite3_result_null(context);
  GiveBool(context, kAll ? truths->no == 0 : truths->yes > 0);
}
template <bool kAll>
void AddTruth(sqlite3* db, const char* name) {
  const int added = sqlite3_create_window_function(
      db, name, 1, kFunctionFlags | SQLITE_DETERMINISTIC, nullptr, Count<1>, GiveTruth<kAll>,
      GiveTruth<kAll>, Count<-1>, nullptr);
  INVARIANT(added == SQLITE_OK);
}

// The value of a query that may have one row; SQLite's memory for one run has zeroes at first.
struct Only {
  bool there;
  sqlite3_value* value;
};
void AddOnly(sqlite3_context* context, int, Values values) {
  auto* const only = static_cast<Only*>(sqlite3_aggregate_context(context, sizeof(Only)));
  if (only == nullptr) return sqlite3_result_error_nomem(context);
  if (only->there) {
    return GiveError(context, "more than one row returned by a subquery used as an expression");
  }
  *only = {true, sqlite3_value_dup(values[0])};
}
void GiveOnly(sqlite3_context* context) {
  auto* const only = static_cast<Only*>(sqlite3_aggregate_context(context, 0));
  if (only == nullptr || only->value == nullptr) return sqlite3_result_null(context);
  sqlite3_result_value(context, only->value);
  sqlite3_value_free(std::exchange(only->value, nullptr));
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_quotient", 2, Quotient},   SqlFunction{"pg_remainder", 2, Remainder},
    SqlFunction{"pg_mod", 2, Remainder},       SqlFunction{"div", 2, WholeQuotient},
    SqlFunction{"trunc", 2, Truncate},         SqlFunction{"cbrt", 1, CubeRoot},
    SqlFunction{"pg_sqrt", 1, SquareRoot},     SqlFunction{"pg_ln", 1, Logarithm<false>},
    SqlFunction{"pg_log", 1, Logarithm<true>}, SqlFunction{"to_hex", 1, ToHex},
};

}  // namespace

void AddNumbers(sqlite3* db) {
  AddAll(db, kFunctions, nullptr);
  const int added =
      sqlite3_create_function_v2(db, "pg_only", 1, kFunctionFlags | SQLITE_DETERMINISTIC, nullptr,
                                 nullptr, AddOnly, GiveOnly, nullptr);
  INVARIANT(added == SQLITE_OK);
  AddTruth<false>(db, "bool_or");
  AddTruth<true>(db, "bool_and");
  AddTruth<true>(db, "every");
}

}  // namespace hexad::compute::sql
