// What x::type becomes. A text that is no value of the type is an error, as in PostgreSQL, where
// SQLite's CAST would make a zero of it.
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/kept_values.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// A cast converts by the same rules as a column of its type.
void GiveAs(sqlite3_context* context, const KeptType& type, SqlValue value) {
  const absl::Status kept = Keep(type, value);
  kept.ok() ? value.Give(context) : GiveError(context, std::string(kept.message()));
}

// A blob is read as text.
SqlValue OperandOf(sqlite3_value* value) {
  const bool blob = sqlite3_value_type(value) == SQLITE_BLOB;
  return blob ? SqlValue::Text(TextOf(value)) : SqlValue::Of(value);
}

// As PostgreSQL rounds a numeric: a half away from zero. As a double, 1.005 * 100 is less than
// 100.5.
double RoundedNumeric(double number) {
  constexpr double kExact = 1e15;
  if (!(std::abs(number) < kExact)) return number;
  return std::round(NumericOf(number));
}

template <Oid kType>
void ToInteger(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  SqlValue value = OperandOf(values[0]);
  if (value.kind() == SqlValue::Kind::kReal && value.real() >= -0x1p63 && value.real() < 0x1p63) {
    value = SqlValue::Of(static_cast<int64_t>(RoundedNumeric(value.real())));
  }
  GiveAs(context, {kType}, std::move(value));
  if (kType != kInt8) sqlite3_result_subtype(context, kType == kInt4 ? kIsInt4 : kIsInt2);
}

// Of a double precision, before it becomes an integer: a half goes to the even one.
void RoundToEven(sqlite3_context* context, int, sqlite3_value** values) {
  if (sqlite3_value_type(values[0]) != SQLITE_FLOAT)
    return sqlite3_result_value(context, values[0]);
  sqlite3_result_double(context, std::nearbyint(sqlite3_value_double(values[0])));
}

template <Oid kType>
void ToFloat(sqlite3_context* context, int, sqlite3_value** values) {
  GiveAs(context, {kType}, OperandOf(values[0]));
}

void ToWide(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  sqlite3_result_double(context, static_cast<float>(sqlite3_value_double(values[0])));
}

// A real has as many as a numeric.
void ToSixDigits(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const std::string text = absl::StrFormat("%.6g", sqlite3_value_double(values[0]));
  sqlite3_result_double(context, std::strtod(text.c_str(), nullptr));
}

// Numbers are SQLite's: 64-bit integers and doubles. The second argument says how many decimals.
void ToNumeric(sqlite3_context* context, int count, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  if (sqlite3_value_type(values[0]) == SQLITE_TEXT) {
    const absl::Status valid = CheckText({kNumeric}, TextOf(values[0]));
    if (!valid.ok()) return GiveError(context, std::string(valid.message()));
  }
  const int type = sqlite3_value_numeric_type(values[0]);
  if (type == SQLITE_TEXT) return ToFloat<kFloat8>(context, 1, values);  // Infinity or NaN
  if (count == 1 || type != SQLITE_FLOAT) return sqlite3_result_value(context, values[0]);
  const double scale = std::pow(10.0, std::clamp(sqlite3_value_int(values[1]), 0, 30));
  sqlite3_result_double(context, RoundedNumeric(sqlite3_value_double(values[0]) * scale) / scale);
}

// x::numeric(10, 2)
void ToPrecision(sqlite3_context* context, int, sqlite3_value** values) {
  const KeptType type{kNumeric, sqlite3_value_int(values[1]), sqlite3_value_int(values[2])};
  GiveAs(context, type, SqlValue::Of(values[0]));
}

// x::text, where a value's text is not SQLite's: true, 1e+15, a time with its zone. A second
// argument is a numeric's scale.
template <Oid kType>
void ToText(sqlite3_context* context, int count, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const bool truth = kType == kBool && sqlite3_value_type(values[0]) == SQLITE_INTEGER;
  if (truth) return GiveText(context, sqlite3_value_int64(values[0]) != 0 ? "true" : "false");
  std::string scratch;
  const int scale = count > 1 ? sqlite3_value_int(values[1]) : 0;
  GiveText(context, TextForm(values[0], kType, scratch, scale));
}

// As a client sees it, without a cast.
void ToLetter(sqlite3_context* context, int, sqlite3_value** values) {
  if (!IsNull(values[0])) GiveText(context, sqlite3_value_int64(values[0]) != 0 ? "t" : "f");
}

// x::varchar(3)
void ToCutText(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const std::string_view text = TextOf(values[0]);
  int64_t left = sqlite3_value_int64(values[1]);
  size_t end = 0;
  const auto continues = [&](char byte) { return (byte & 0xc0) == 0x80; };
  while (end < text.size() && (continues(text[end]) || left-- > 0)) ++end;
  GiveText(context, text.substr(0, end));
}

// x::char(3): blanks at its end do not count. A client sees as many as there is room for.
template <bool kShown>
void ToCharacters(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  std::string_view text = TextOf(values[0]);
  const int64_t room = std::clamp<int64_t>(sqlite3_value_int64(values[1]), 0, kMaxValueBytes);
  int64_t length = 0;
  size_t end = 0;
  const auto continues = [&](size_t at) { return at < text.size() && (text[at] & 0xc0) == 0x80; };
  for (; end < text.size() && length < room; ++length) {
    do {
      ++end;
    } while (continues(end));
  }
  std::string cut(text.substr(0, end));
  if (kShown) {
    cut.append(static_cast<size_t>(room - length), ' ');
  } else {
    cut.erase(cut.find_last_not_of(' ') + 1);
  }
  GiveText(context, cut);
}

void ToBool(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  if (sqlite3_value_type(values[0]) != SQLITE_TEXT) {
    return GiveBool(context, sqlite3_value_double(values[0]) != 0);
  }
  GiveAs(context, {kBool}, SqlValue::Of(values[0]));
  sqlite3_result_subtype(context, kIsBool);
}

void ToBytes(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const bool blob = sqlite3_value_type(values[0]) == SQLITE_BLOB;
  GiveAs(context, {kBytea}, blob ? SqlValue::Of(values[0]) : SqlValue::Text(TextOf(values[0])));
}

// As such values are kept. SQLite converts 'now' and Julian day numbers.
template <Oid kType>
void ToKept(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const bool text = OperandOf(values[0]).kind() == SqlValue::Kind::kText;
  // A timestamp at midnight may be kept as its date.
  const bool midnight = kType == kTime && KeptText(kDate, TextOf(values[0])) == TextOf(values[0]);
  if (kType == kUuid || (text && !midnight && !SameWord(TextOf(values[0]), "now"))) {
    return GiveAs(context, {kType}, SqlValue::Text(TextOf(values[0])));
  }
  const char* const sql = kType == kDate   ? "select date(?)"
                          : kType == kTime ? "select time(?)"
                                           : "select datetime(?)";
  sqlite3_stmt* statement = nullptr;
  const int result =
      sqlite3_prepare_v2(sqlite3_context_db_handle(context), sql, -1, &statement, nullptr);
  if (result != SQLITE_OK) return sqlite3_result_error_code(context, result);
  sqlite3_bind_value(statement, 1, values[0]);
  const bool read =
      sqlite3_step(statement) == SQLITE_ROW && sqlite3_column_type(statement, 0) != SQLITE_NULL;
  sqlite3_value* const time = read ? sqlite3_column_value(statement, 0) : values[0];
  GiveAs(context, {kType}, SqlValue::Text(TextOf(time)));
  sqlite3_finalize(statement);
}

// text ~ pattern. RE2 takes time and memory in proportion to the text, whatever the pattern.
void Regexp(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  const auto* pattern = static_cast<const re2::RE2*>(sqlite3_get_auxdata(context, 0));
  std::unique_ptr<re2::RE2> made;
  if (pattern == nullptr) {
    const std::string_view text = TextOf(values[0]);
    made = std::make_unique<re2::RE2>(re2::StringPiece(text.data(), text.size()), re2::RE2::Quiet);
    if (!made->ok()) {
      return GiveError(context, absl::StrCat("invalid regular expression: ", made->error()));
    }
    pattern = made.get();
  }
  const std::string_view text = TextOf(values[1]);
  GiveBool(context, re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), *pattern));
  if (made != nullptr) {
    sqlite3_set_auxdata(context, 0, made.release(),
                        [](void* old) { delete static_cast<re2::RE2*>(old); });
  }
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_int2", 1, ToInteger<kInt2>},
    SqlFunction{"pg_int4", 1, ToInteger<kInt4>},
    SqlFunction{"pg_int8", 1, ToInteger<kInt8>},
    SqlFunction{"pg_float8", 1, ToFloat<kFloat8>},
    SqlFunction{"pg_real", 1, ToFloat<kFloat4>},
    SqlFunction{"pg_narrowed", 1, ToFloat<kFloat4>},  // see narrow_columns.h
    SqlFunction{"pg_widened", 1, ToWide},
    SqlFunction{"pg_six_digits", 1, ToSixDigits},
    SqlFunction{"pg_numeric", 1, ToNumeric},
    SqlFunction{"pg_numeric", 2, ToNumeric},
    SqlFunction{"pg_numeric", 3, ToPrecision},
    SqlFunction{"pg_to_even", 1, RoundToEven},
    SqlFunction{"pg_round", 1, RoundToEven},
    SqlFunction{"pg_letter_of_bool", 1, ToLetter},
    SqlFunction{"pg_text_of_bool", 1, ToText<kBool>},
    SqlFunction{"pg_text_of_float8", 1, ToText<kFloat8>},
    SqlFunction{"pg_text_of_numeric", 1, ToText<kNumeric>},
    SqlFunction{"pg_text_of_numeric", 2, ToText<kNumeric>},
    SqlFunction{"pg_text_of_bytea", 1, ToText<kBytea>},
    SqlFunction{"pg_text_of_timestamptz", 1, ToText<kTimestamptz>},
    SqlFunction{"pg_varchar", 2, ToCutText},
    SqlFunction{"pg_bpchar", 2, ToCharacters<false>},
    SqlFunction{"pg_padded", 2, ToCharacters<true>},
    SqlFunction{"pg_bool", 1, ToBool},
    SqlFunction{"pg_bytea", 1, ToBytes},
    SqlFunction{"pg_date", 1, ToKept<kDate>, 0},
    SqlFunction{"pg_time", 1, ToKept<kTime>, 0},
    SqlFunction{"pg_timestamp", 1, ToKept<kTimestamp>, 0},
    SqlFunction{"pg_timestamptz", 1, ToKept<kTimestamptz>, 0},
    SqlFunction{"pg_uuid", 1, ToKept<kUuid>},
    SqlFunction{"regexp", 2, Regexp},
};

}  // namespace

void AddCasts(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
