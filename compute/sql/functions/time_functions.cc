// Sums with times, as dialect_times.cc writes them. A time is text (time_values.h), an interval too
// (intervals.h); which of them an operand is, its value tells.
#include <array>
#include <cmath>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/time_operands.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/intervals.h"
#include "compute/sql/values/time_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

constexpr int64_t kUnixDays = 10'957;  // from 1970 to 2000

void GiveDate(sqlite3_context* context, int64_t day, double later = 0) {
  constexpr double kMostDays = 1e7;
  const bool within = std::abs(later) < kMostDays;
  const auto text = within ? WriteDate(day + std::llround(later)) : std::nullopt;
  text.has_value() ? GiveText(context, *text) : GiveError(context, "date out of range");
}
void Give(sqlite3_context* context, const std::optional<Interval>& interval) {
  if (interval.has_value()) return GiveText(context, WriteInterval(*interval));
  GiveError(context, "interval out of range");
}
// A day at midnight stays one, so that it is equal to those of columns; clients are told that it is
// a timestamp, and see one.
void GiveLater(sqlite3_context* context, const TimeOperand& from, const Interval& interval) {
  const auto later = After(*MicrosOf(from), interval);
  if (!later.has_value()) return GiveError(context, "timestamp out of range");
  const bool day = std::holds_alternative<Day>(from) && *later % kMicrosOfDay == 0;
  day ? GiveDate(context, DayOf(*later)) : GiveTimestamp(context, *later);
}

// Both operands, if neither is null nor unreadable.
struct Pair {
  TimeOperand a;
  TimeOperand b;
};
std::optional<Pair> PairOf(sqlite3_context* context, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return std::nullopt;
  const std::string_view first = TextOf(values[0]);
  if (first == "infinity" || first == "-infinity") {  // whatever is added
    sqlite3_result_value(context, values[0]);
    return std::nullopt;
  }
  Pair pair{TimeOperandOf(values[0]), TimeOperandOf(values[1])};
  for (int i = 0; i < 2; ++i) {
    if (!std::holds_alternative<std::monostate>(i == 0 ? pair.a : pair.b)) continue;
    GiveNoTime(context, values[i]);
    return std::nullopt;
  }
  return pair;
}

void WrongOperator(sqlite3_context* context, const char* sign) {
  GiveError(context, absl::StrCat("operator does not exist for such times: ", sign));
}

void Plus(sqlite3_context* context, int, Values values) {
  auto pair = PairOf(context, values);
  if (!pair.has_value()) return;
  auto& [a, b] = *pair;
  if (MicrosOf(b).has_value()) std::swap(a, b);
  const auto* interval = std::get_if<Interval>(&b);
  const auto* number = std::get_if<double>(&b);
  if (const auto* day = std::get_if<Day>(&a); day != nullptr && number != nullptr) {
    return GiveDate(context, day->number, *number);
  }
  if (const auto micros = MicrosOf(a); micros.has_value() && interval != nullptr) {
    return GiveLater(context, a, *interval);
  }
  const auto* first = std::get_if<Interval>(&a);
  if (first != nullptr && interval != nullptr) return Give(context, Sum(*first, *interval));
  const auto* sum = std::get_if<double>(&a);
  if (sum != nullptr && number != nullptr) return sqlite3_result_double(context, *sum + *number);
  WrongOperator(context, "+");
}

void Minus(sqlite3_context* context, int, Values values) {
  const auto pair = PairOf(context, values);
  if (!pair.has_value()) return;
  const auto& [a, b] = *pair;
  const auto* day = std::get_if<Day>(&a);
  if (const auto* other = std::get_if<Day>(&b); day != nullptr && other != nullptr) {
    return sqlite3_result_int64(context, day->number - other->number);
  }
  const auto* number = std::get_if<double>(&b);
  if (day != nullptr && number != nullptr) {
    return GiveDate(context, day->number, -*number);
  }
  const auto micros = MicrosOf(a);
  if (const auto other = MicrosOf(b); micros.has_value() && other.has_value()) {
    const int64_t between = *micros - *other;
    return Give(context,
                std::optional(Interval{0, between / kMicrosOfDay, between % kMicrosOfDay}));
  }
  if (const auto* interval = std::get_if<Interval>(&b)) {
    const auto back = Product(*interval, -1);
    const auto* from = std::get_if<Interval>(&a);
    if (back.has_value() && micros.has_value()) return GiveLater(context, a, *back);
    if (back.has_value() && from != nullptr) return Give(context, Sum(*from, *back));
  }
  const auto* from = std::get_if<double>(&a);
  if (from != nullptr && number != nullptr) return sqlite3_result_double(context, *from - *number);
  WrongOperator(context, "-");
}

// A parameter's number may come as text, which alone would be an interval of so many seconds.
TimeOperand FactorOf(sqlite3_value* value) {
  double number = 0;
  const bool is_number = absl::SimpleAtod(std::string(TextOf(value)), &number);
  return is_number ? TimeOperand(number) : TimeOperandOf(value);
}
std::optional<Pair> FactorsOf(sqlite3_context* context, Values values) {
  auto pair = PairOf(context, values);
  if (pair.has_value()) *pair = {FactorOf(values[0]), FactorOf(values[1])};
  return pair;
}

void Times(sqlite3_context* context, int, Values values) {
  auto pair = FactorsOf(context, values);
  if (!pair.has_value()) return;
  auto& [a, b] = *pair;
  if (std::holds_alternative<double>(a)) std::swap(a, b);
  const auto* interval = std::get_if<Interval>(&a);
  const auto* factor = std::get_if<double>(&b);
  if (interval == nullptr || factor == nullptr) return WrongOperator(context, "*");
  Give(context, Product(*interval, *factor));
}

void Over(sqlite3_context* context, int, Values values) {
  const auto pair = FactorsOf(context, values);
  if (!pair.has_value()) return;
  const auto* interval = std::get_if<Interval>(&pair->a);
  const auto* by = std::get_if<double>(&pair->b);
  if (interval == nullptr || by == nullptr) return WrongOperator(context, "/");
  if (*by == 0) return GiveError(context, "division by zero");
  Give(context, Quotient(*interval, *by));
}

// 23:00:00 and two hours are 01:00:00.
void TimeOfDay(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const auto sum = ReadInterval(TextOf(values[0]));
  if (!sum.has_value()) return sqlite3_result_value(context, values[0]);
  const int64_t micros = sum->micros % kMicrosOfDay;
  GiveText(context, WriteTimeOfDay(micros < 0 ? micros + kMicrosOfDay : micros));
}

// x AT TIME ZONE 'UTC'
void InUtc(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const auto kept = KeptText(kTimestamptz, TextOf(values[0]));
  if (kept.has_value()) return GiveText(context, *kept);
  GiveError(context, absl::StrCat("invalid input syntax for type timestamp with time zone: \"",
                                  std::string(TextOf(values[0])), "\""));
}

// "2026-01-31 00:00:00" as a column of days has it.
void WithoutMidnight(sqlite3_context* context, int, Values values) {
  constexpr std::string_view kMidnight = " 00:00:00";
  const std::string_view text = TextOf(values[0]);
  if (!text.ends_with(kMidnight)) return sqlite3_result_value(context, values[0]);
  GiveText(context, text.substr(0, text.size() - kMidnight.size()));
}

void ToInterval(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const auto interval = ReadInterval(TextOf(values[0]));
  if (!interval.has_value()) return GiveNoTime(context, values[0]);
  GiveText(context, WriteInterval(*interval));
}

// sum() and avg(), where intervals are added; over a window, others are taken away again.
struct Total {
  Interval sum;
  int64_t count = 0;
  bool bad = false;
};
template <int kSign>
void Add(sqlite3_context* context, int, Values values) {
  auto* const total = static_cast<Total*>(sqlite3_aggregate_context(context, sizeof(Total)));
  if (total == nullptr) return sqlite3_result_error_nomem(context);
  if (IsNull(values[0])) return;
  const auto interval = ReadInterval(TextOf(values[0]));
  const auto change = interval.has_value() ? Product(*interval, kSign) : std::nullopt;
  const auto sum = change.has_value() ? Sum(total->sum, *change) : std::nullopt;
  total->bad = total->bad || !sum.has_value();
  total->sum = sum.value_or(Interval());
  total->count += kSign;
}
template <bool kAverage>
void GiveTotal(sqlite3_context* context) {
  const auto* const total = static_cast<Total*>(sqlite3_aggregate_context(context, 0));
  if (total == nullptr || total->count == 0) return;
  if (total->bad) return GiveError(context, "a value is no interval, or the sum is out of range");
  Give(context, kAverage ? Quotient(total->sum, static_cast<double>(total->count))
                         : std::optional(total->sum));
}

template <bool kAverage>
void AddTotal(sqlite3* db, const char* name) {
  const int added = sqlite3_create_window_function(
      db, name, 1, kFunctionFlags | SQLITE_DETERMINISTIC, nullptr, Add<1>, GiveTotal<kAverage>,
      GiveTotal<kAverage>, Add<-1>, nullptr);
  INVARIANT(added == SQLITE_OK || added == SQLITE_BUSY);
}

// "1 day" is less than "25:00:00". What is no interval comes after them all, as text.
int CompareIntervals(void*, int a_size, const void* a_bytes, int b_size, const void* b_bytes) {
  const std::string_view a(static_cast<const char*>(a_bytes), static_cast<size_t>(a_size));
  const std::string_view b(static_cast<const char*>(b_bytes), static_cast<size_t>(b_size));
  const auto first = ReadInterval(a);
  const auto second = ReadInterval(b);
  if (first.has_value() != second.has_value()) return first.has_value() ? -1 : 1;
  if (!first.has_value()) return a.compare(b);
  const double difference = SecondsOf(*first) - SecondsOf(*second);
  return difference == 0 ? 0 : (difference < 0 ? -1 : 1);
}

void ToTimestamp(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const double seconds = sqlite3_value_double(values[0]) - static_cast<double>(kUnixDays) * 86'400;
  if (!(std::abs(seconds) < 1e12)) return GiveError(context, "timestamp out of range");
  GiveTimestamp(context, std::llround(seconds * 1e6));
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_time_plus", 2, Plus},
    SqlFunction{"pg_time_minus", 2, Minus},
    SqlFunction{"pg_time_times", 2, Times},
    SqlFunction{"pg_time_over", 2, Over},
    SqlFunction{"pg_time_of_day", 1, TimeOfDay},
    SqlFunction{"pg_in_utc", 1, InUtc},
    SqlFunction{"pg_without_midnight", 1, WithoutMidnight},
    SqlFunction{"pg_interval", 1, ToInterval},
    SqlFunction{"to_timestamp", 1, ToTimestamp},
};

}  // namespace

void AddTimeFunctions(sqlite3* db) {
  AddAll(db, kFunctions, nullptr);
  AddTotal<false>(db, "pg_sum_interval");
  AddTotal<true>(db, "pg_avg_interval");
}

void AddIntervalCollation(sqlite3* db) {
  const int added = sqlite3_create_collation_v2(db, "pg_interval", SQLITE_UTF8, nullptr,
                                                CompareIntervals, nullptr);
  INVARIANT(added == SQLITE_OK || added == SQLITE_BUSY);
}

}  // namespace hexad::compute::sql
