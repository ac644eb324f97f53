// What NumberSums writes: decimals are computed exactly, and given as the nearest double.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>

#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/values/decimal.h"
#include "compute/sql/values/function_values.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;
using Number = std::optional<Decimal>;

constexpr double kWhole = 9007199254740992;  // integers below have a double

// nullopt: infinity, or more digits than a Decimal has.
Number NumberOf(sqlite3_value* value) {
  switch (sqlite3_value_numeric_type(value)) {
    case SQLITE_INTEGER:
      return Decimal::Of(int64_t{sqlite3_value_int64(value)});
    case SQLITE_FLOAT:
      return Decimal::Of(sqlite3_value_double(value));
    default:
      return std::nullopt;
  }
}

void Give(sqlite3_context* context, const Number& number, double otherwise) {
  if (!number.has_value()) return sqlite3_result_double(context, otherwise);
  const double nearest = number->Double();
  const auto whole = number->Integer();
  if (whole.has_value() && std::abs(nearest) >= kWhole)
    return sqlite3_result_int64(context, *whole);
  sqlite3_result_double(context, nearest);
}

enum class Sign : uint8_t { kPlus, kMinus, kTimes, kOver, kRest };

Number Quotient(const Decimal& a, const Decimal& b) {
  const Number quotient = Decimal::Of(a.Double() / b.Double());
  if (!quotient.has_value()) return std::nullopt;
  const Number back = quotient->Times(b);
  // 1 / 3 has no last digit: the double is nearer than its 15 digits.
  return back.has_value() && *back == a ? quotient : std::nullopt;
}

template <Sign kSign>
void Compute(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  const double x = sqlite3_value_double(values[0]);
  const double y = sqlite3_value_double(values[1]);
  const Number a = NumberOf(values[0]);
  const Number b = NumberOf(values[1]);
  const bool known = a.has_value() && b.has_value();
  if ((kSign == Sign::kOver || kSign == Sign::kRest) && y == 0) {
    return GiveError(context, "division by zero");
  }
  if constexpr (kSign == Sign::kPlus) Give(context, known ? a->Plus(*b) : Number(), x + y);
  if constexpr (kSign == Sign::kMinus)
    Give(context, known ? a->Plus(b->Negated()) : Number(), x - y);
  if constexpr (kSign == Sign::kTimes) Give(context, known ? a->Times(*b) : Number(), x * y);
  if constexpr (kSign == Sign::kOver) Give(context, known ? Quotient(*a, *b) : Number(), x / y);
  if constexpr (kSign == Sign::kRest) {
    Give(context, known ? a->Remainder(*b) : Number(), std::fmod(x, y));
  }
}

// SQLite's own round() takes no places before the point: round(1234.5, -2) is 1200.
void RoundTo(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  constexpr int64_t kMostPlaces = 1000;
  const auto places = static_cast<int>(
      std::clamp(int64_t{sqlite3_value_int64(values[1])}, -kMostPlaces, kMostPlaces));
  const Number number = NumberOf(values[0]);
  Give(context, number.has_value() ? Number(number->Rounded(places)) : Number(),
       sqlite3_value_double(values[0]));
}

// sum() and avg(); over a window, values are taken away again.
struct Sum {
  std::array<char, sizeof(Decimal)> exact;  // a Decimal, whose zero is all zeros
  double rest;                              // of what has too many digits for it
  int64_t count;
};
static_assert(std::is_trivially_copyable_v<Decimal>);

template <int kWay>
void Add(sqlite3_context* context, int, Values values) {
  auto* const sum = static_cast<Sum*>(sqlite3_aggregate_context(context, sizeof(Sum)));
  if (sum == nullptr) return sqlite3_result_error_nomem(context);
  if (IsNull(values[0])) return;
  sum->count += kWay;
  const Number number = NumberOf(values[0]);
  const auto before = std::bit_cast<Decimal>(sum->exact);
  const Number after =
      number.has_value() ? before.Plus(kWay > 0 ? *number : number->Negated()) : Number();
  if (after.has_value()) {
    sum->exact = std::bit_cast<std::array<char, sizeof(Decimal)>>(*after);
  } else {
    sum->rest += kWay * sqlite3_value_double(values[0]);
  }
}

template <bool kAverage>
void GiveSum(sqlite3_context* context) {
  const auto* const sum = static_cast<const Sum*>(sqlite3_aggregate_context(context, 0));
  if (sum == nullptr || sum->count == 0) return sqlite3_result_null(context);
  const auto exact = std::bit_cast<Decimal>(sum->exact);
  const double whole = exact.Double() + sum->rest;
  const auto count = static_cast<double>(sum->count);
  const Number known = sum->rest == 0 ? Number(exact) : Number();
  if (!kAverage) return Give(context, known, whole);
  Give(context, known.has_value() ? Quotient(exact, Decimal::Of(sum->count)) : Number(),
       whole / count);
}

template <bool kAverage>
void AddSum(sqlite3* db, const char* name) {
  const int added = sqlite3_create_window_function(
      db, name, 1, kFunctionFlags | SQLITE_DETERMINISTIC, nullptr, Add<1>, GiveSum<kAverage>,
      GiveSum<kAverage>, Add<-1>, nullptr);
  INVARIANT(added == SQLITE_OK);
}

// SQLite's sum of integers that is too large is a double.
template <int kBytes>
void CheckRange(sqlite3_context* context, int, Values values) {
  constexpr const char* kType = kBytes == 8 ? "bigint" : kBytes == 4 ? "integer" : "smallint";
  constexpr int64_t kMost = kBytes == 8   ? std::numeric_limits<int64_t>::max()
                            : kBytes == 4 ? int64_t{std::numeric_limits<int32_t>::max()}
                                          : int64_t{std::numeric_limits<int16_t>::max()};
  const int type = sqlite3_value_type(values[0]);
  const int64_t number = type == SQLITE_INTEGER ? sqlite3_value_int64(values[0]) : 0;
  const bool too_large = type == SQLITE_FLOAT && std::abs(sqlite3_value_double(values[0])) >= 9e18;
  if (too_large || number > kMost || number < -kMost - 1) {
    return GiveError(context, absl::StrCat(kType, " out of range"));
  }
  sqlite3_result_value(context, values[0]);
  if (type == SQLITE_INTEGER && kBytes < 8) {
    sqlite3_result_subtype(context, kBytes == 4 ? kIsInt4 : kIsInt2);
  }
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_numeric_plus", 2, Compute<Sign::kPlus>},
    SqlFunction{"pg_numeric_minus", 2, Compute<Sign::kMinus>},
    SqlFunction{"pg_numeric_times", 2, Compute<Sign::kTimes>},
    SqlFunction{"pg_numeric_over", 2, Compute<Sign::kOver>},
    SqlFunction{"pg_numeric_rest", 2, Compute<Sign::kRest>},
    SqlFunction{"round", 2, RoundTo},
    SqlFunction{"pg_sum_int2", 1, CheckRange<2>},
    SqlFunction{"pg_sum_int4", 1, CheckRange<4>},
    SqlFunction{"pg_sum_int8", 1, CheckRange<8>},
};

}  // namespace

void AddNumerics(sqlite3* db) {
  AddAll(db, kFunctions, nullptr);
  AddSum<false>(db, "pg_numeric_sum");
  AddSum<true>(db, "pg_numeric_avg");
}

}  // namespace hexad::compute::sql
