#include "compute/sql/functions/kept_values.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/language/tokens.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/decimal.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/pg_array.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/time_values.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

using Kind = SqlValue::Kind;

std::string Shown(const KeptType& type) { return std::string(FindPgType(type.type)->shown); }

absl::Status NotA(const KeptType& type, std::string_view text) {
  return absl::InvalidArgumentError(
      absl::StrCat("invalid input syntax for type ", Shown(type), ": \"", std::string(text), "\""));
}

absl::Status NotAssigned(const KeptType& type, const char* what) {
  return absl::InvalidArgumentError(
      absl::StrCat("column is of type ", Shown(type), " but expression is ", what));
}

// --- numbers -------------------------------------------------------------------------------------

absl::Status OutOfRange(const KeptType& type, const std::string& text) {
  return absl::OutOfRangeError("\"" + text + "\" is out of range for type " + Shown(type));
}

// SimpleAtod alone turns overflow into infinity and underflow into zero.
absl::Status ReadDouble(const KeptType& type, const std::string& text, double& number) {
  const bool hex = type.type == kNumeric && text.find_first_of("xX") != std::string::npos;
  if (hex || !absl::SimpleAtod(text, &number)) return NotA(type, text);
  if (std::isnan(number)) return absl::UnimplementedError("NaN is not supported");
  const bool nonzero = text.find_first_of("123456789") < text.find_first_of("eEpP");
  return nonzero && (number == 0 || std::isinf(number)) ? OutOfRange(type, text) : absl::OkStatus();
}

absl::Status KeepInteger(const KeptType& type, SqlValue& value) {
  const int64_t most = type.type == kInt8   ? std::numeric_limits<int64_t>::max()
                       : type.type == kInt4 ? int64_t{std::numeric_limits<int32_t>::max()}
                                            : int64_t{std::numeric_limits<int16_t>::max()};
  int64_t number = value.integer();
  bool fits = true;
  if (value.kind() == Kind::kReal) {
    const auto rounded = Decimal::Of(value.real());
    const auto whole = rounded.has_value() ? rounded->Rounded(0).Integer() : std::nullopt;
    fits = whole.has_value();
    number = whole.value_or(0);
  }
  if (value.kind() == Kind::kText) {
    const std::string text(absl::StripAsciiWhitespace(std::string(value.bytes())));
    if (!absl::SimpleAtoi(text, &number)) {
      const size_t sign = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
      const bool digits = text.find_first_not_of("0123456789", sign) == std::string::npos;
      if (!digits || text.size() < 2) return NotA(type, value.bytes());
      fits = false;
    }
  }
  if (value.kind() == Kind::kBytes) return NotAssigned(type, "of type bytea");
  if (!fits || number > most || number < -most - 1) {
    return absl::OutOfRangeError(absl::StrCat(Shown(type), " out of range"));
  }
  value = SqlValue::Of(number);
  return absl::OkStatus();
}

absl::Status TooPrecise() {
  return absl::UnimplementedError(
      "a numeric of more than 15 digits is not supported: keep it as text, or in two columns");
}

absl::Status KeepNumeric(const KeptType& type, SqlValue& value) {
  std::optional<Decimal> number;
  if (value.kind() == Kind::kInteger) {
    if (!type.first.has_value()) return absl::OkStatus();
    number = Decimal::Of(value.integer());
  } else if (value.kind() == Kind::kReal) {
    number = Decimal::Of(value.real());
  } else if (value.kind() == Kind::kText) {
    const std::string text(absl::StripAsciiWhitespace(std::string(value.bytes())));
    double ignored = 0;
    if (absl::Status read = ReadDouble(type, text, ignored); !read.ok()) return read;
    number = Decimal::Read(text);
  } else {
    return NotAssigned(type, "of type bytea");
  }
  if (!number.has_value()) return TooPrecise();
  if (type.first.has_value()) {
    *number = number->Rounded(type.second);
    if (number->WholeDigits() > *type.first - type.second) {
      return absl::OutOfRangeError("numeric field overflow");
    }
  }
  if (const auto whole = number->Integer(); whole.has_value()) {
    value = SqlValue::Of(*whole);
    return absl::OkStatus();
  }
  if (number->Digits() > std::numeric_limits<double>::digits10) return TooPrecise();
  value = SqlValue::Of(number->Double());
  return absl::OkStatus();
}

absl::Status KeepFloat(const KeptType& type, SqlValue& value) {
  double number =
      value.kind() == Kind::kInteger ? static_cast<double>(value.integer()) : value.real();
  if (value.kind() == Kind::kText) {
    if (auto read = ReadDouble(type, std::string(value.bytes()), number); !read.ok()) return read;
  }
  if (value.kind() == Kind::kBytes) return NotAssigned(type, "of type bytea");
  if (type.type == kFloat4 && number != 0 && !std::isinf(number)) {
    const double shown = ShownAsReal(number);
    if (shown == 0 || std::isinf(shown)) return OutOfRange(type, TextOfDouble(number));
    number = shown;
  }
  value = SqlValue::Of(number);
  return absl::OkStatus();
}

// --- texts and times -----------------------------------------------------------------------------

// Where the first `count` characters end.
size_t EndOfCharacters(std::string_view text, int64_t count) {
  size_t end = 0;
  const auto continues = [&](char byte) { return (byte & 0xc0) == 0x80; };
  while (end < text.size() && (continues(text[end]) || count-- > 0)) ++end;
  return end;
}

absl::Status KeepText(const KeptType& type, SqlValue& value) {
  if (value.kind() == Kind::kBytes || !type.first.has_value()) return absl::OkStatus();
  if (value.kind() == Kind::kInteger) value = SqlValue::Text(absl::StrCat(value.integer()));
  if (value.kind() == Kind::kReal) value = SqlValue::Text(TextOfDouble(value.real()));
  const std::string_view text = value.bytes();
  const size_t end = text.size() <= static_cast<size_t>(*type.first)
                         ? text.size()
                         : EndOfCharacters(text, *type.first);
  // Blanks beyond the end are cut off.
  if (text.find_first_not_of(' ', end) != std::string_view::npos) {
    return absl::OutOfRangeError(
        absl::StrCat("value too long for type ", Shown(type), "(", *type.first, ")"));
  }
  if (end < text.size()) value = SqlValue::Text(std::string(text.substr(0, end)));
  return absl::OkStatus();
}

// "2026-02-30" has the form of a day.
bool HasFormOfTime(std::string_view text) {
  return text.size() >= 10 && absl::ascii_isdigit(static_cast<unsigned char>(text[0])) &&
         text[4] == '-' && text[7] == '-';
}

std::string ToPrecision(const KeptType& type, std::string text) {
  if (!type.first.has_value() || *type.first >= 6 || text.find('.') == std::string::npos) {
    return text;
  }
  const auto micros = ReadTimestamp(text, /*zoned=*/false);
  if (!micros.has_value()) return text;
  int64_t unit = 1;
  for (int i = *type.first; i < 6; ++i) unit *= 10;
  const int64_t half = *micros < 0 ? -unit / 2 : unit / 2;
  return WriteTimestamp((*micros + half) / unit * unit).value_or(text);
}

absl::Status KeepTime(const KeptType& type, SqlValue& value) {
  if (value.kind() != Kind::kText) return NotAssigned(type, "a number");
  const std::string_view text = value.bytes();
  auto kept = KeptText(type.type, text);
  // The time of a timestamp.
  if (!kept.has_value() && type.type == kTime && HasFormOfTime(text) && text.size() > 11) {
    kept = KeptText(type.type, text.substr(11));
  }
  if (!kept.has_value()) {
    const bool clock = text.find(':') <= 2 && text.find_first_not_of("0123456789:.") == text.npos;
    if (!(type.type == kTime ? clock : HasFormOfTime(text))) return NotA(type, text);
    return absl::OutOfRangeError(
        absl::StrCat("date/time field value out of range: \"", std::string(text), "\""));
  }
  if (type.type == kTimestamp || type.type == kTimestamptz) *kept = ToPrecision(type, *kept);
  if (*kept != text) value = SqlValue::Text(*std::move(kept));
  return absl::OkStatus();
}

absl::Status KeepOther(const KeptType& type, SqlValue& value) {
  if (value.kind() != Kind::kText) return NotAssigned(type, "a number");
  auto kept = KeptText(type.type, value.bytes());
  if (!kept.has_value()) return NotA(type, value.bytes());
  if (*kept != value.bytes()) value = SqlValue::Text(*std::move(kept));
  return absl::OkStatus();
}

// Of an element that was cut or rounded.
std::string TextOfElement(const KeptType& type, const SqlValue& value) {
  if (value.kind() == Kind::kText) return std::string(value.bytes());
  const bool whole = value.kind() == Kind::kInteger;
  return WithScale(whole ? absl::StrCat(value.integer()) : DecimalOfDouble(value.real()),
                   type.second);
}

// The functions of arrays know one dimension.
absl::Status KeepArray(const KeptType& type, SqlValue& value) {
  const std::string_view text = value.bytes();
  if (value.kind() != Kind::kText || !text.starts_with('{') || !text.ends_with('}')) {
    return absl::InvalidArgumentError(
        absl::StrCat("malformed array literal: \"", std::string(text), "\""));
  }
  if (text[text.find_first_not_of(" \t\r\n", 1)] == '{') {
    return absl::InvalidArgumentError(
        "an array of several dimensions is not supported: store it as jsonb");
  }
  const KeptType of{ElementOf(type.type), type.first, type.second};
  std::string trimmed = *KeptText(type.type, text);
  std::string converted;  // only with a length or precision
  PgArrayReader elements(trimmed);
  while (auto element = elements.Next()) {
    if (element->has_value()) {
      SqlValue one = SqlValue::Text(std::string_view(**element));
      if (absl::Status kept = Keep(of, one); !kept.ok()) return kept;
      if (of.first.has_value()) *element = TextOfElement(of, one);
    }
    if (of.first.has_value()) AppendElement(converted, *element);
  }
  value = SqlValue::Text(converted.empty() ? std::move(trimmed) : converted + '}');
  return absl::OkStatus();
}

absl::Status KeepBool(const KeptType& type, SqlValue& value) {
  if (value.kind() == Kind::kInteger && (value.integer() == 0 || value.integer() == 1)) {
    return absl::OkStatus();
  }
  if (value.kind() != Kind::kText) return NotAssigned(type, "a number");
  const auto truth = ReadBool(value.bytes());
  if (!truth.has_value()) return NotA(type, value.bytes());
  value = SqlValue::Of(int64_t{*truth ? 1 : 0});
  return absl::OkStatus();
}

absl::Status KeepBytes(const KeptType& type, SqlValue& value) {
  if (value.kind() != Kind::kText) return absl::OkStatus();
  auto bytes = BytesOfText(value.bytes());
  if (!bytes.has_value()) return NotA(type, value.bytes());
  value = SqlValue::Bytes(*std::move(bytes));
  return absl::OkStatus();
}

// --- functions -----------------------------------------------------------------------------------

void Kept(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  KeptType type{static_cast<uint32_t>(sqlite3_value_int64(values[1])), std::nullopt,
                sqlite3_value_int(values[3])};
  if (!IsNull(values[2])) type.first = sqlite3_value_int(values[2]);
  SqlValue value = SqlValue::Of(values[0]);
  const absl::Status kept = Keep(type, value);
  if (!kept.ok()) return GiveError(context, std::string(kept.message()));
  value.Give(context);
}

void NeverNull(sqlite3_context* context, int, sqlite3_value** values) {
  if (!IsNull(values[0])) return sqlite3_result_value(context, values[0]);
  GiveError(context, absl::StrCat("null value in column \"", std::string(TextOf(values[1])),
                                  "\" of relation \"", std::string(TextOf(values[2])),
                                  "\" violates not-null constraint"));
}

// See number_operands.h.
void OnlyNumber(sqlite3_context* context, int, sqlite3_value** values) {
  if (!IsNoNumber(context, values[0])) sqlite3_result_value(context, values[0]);
}

constexpr std::array kFunctions = {SqlFunction{"pg_kept", 4, Kept},
                                   SqlFunction{"pg_number", 1, OnlyNumber},
                                   SqlFunction{"pg_never_null", 3, NeverNull}};

}  // namespace

SqlValue SqlValue::Of(int64_t number) {
  SqlValue value;
  value.kind_ = Kind::kInteger;
  value.integer_ = number;
  return value;
}
SqlValue SqlValue::Of(double number) {
  SqlValue value;
  value.kind_ = Kind::kReal;
  value.real_ = number;
  return value;
}
SqlValue SqlValue::Text(std::string_view text) {
  SqlValue value;
  value.kind_ = Kind::kText;
  value.bytes_ = text;
  return value;
}
SqlValue SqlValue::Text(std::string&& text) {
  SqlValue value;
  value.kind_ = Kind::kText;
  value.owned_ = std::move(text);
  return value;
}
SqlValue SqlValue::Bytes(std::string_view bytes) {
  SqlValue value = Text(bytes);
  value.kind_ = Kind::kBytes;
  return value;
}
SqlValue SqlValue::Bytes(std::string&& bytes) {
  SqlValue value = Text(std::move(bytes));
  value.kind_ = Kind::kBytes;
  return value;
}
SqlValue SqlValue::Of(sqlite3_value* value) {
  switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER:
      return Of(int64_t{sqlite3_value_int64(value)});
    case SQLITE_FLOAT:
      return Of(sqlite3_value_double(value));
    case SQLITE_TEXT:
      return Text(TextOf(value));
    case SQLITE_BLOB: {
      const auto* const bytes = static_cast<const char*>(sqlite3_value_blob(value));
      const auto size = static_cast<size_t>(sqlite3_value_bytes(value));
      return Bytes(std::string_view(bytes, bytes == nullptr ? 0 : size));
    }
    default:
      return {};
  }
}

void SqlValue::Give(sqlite3_context* context) const {
  const std::string_view text = bytes();
  switch (kind_) {
    case Kind::kNull:
      return sqlite3_result_null(context);
    case Kind::kInteger:
      return sqlite3_result_int64(context, integer_);
    case Kind::kReal:
      return sqlite3_result_double(context, real_);
    case Kind::kText:
      return GiveText(context, text);
    case Kind::kBytes:
      return sqlite3_result_blob64(context, text.data(), text.size(), SQLITE_TRANSIENT);
  }
}

std::string SqlValue::Literal() const {
  switch (kind_) {
    case Kind::kNull:
      return "NULL";
    case Kind::kInteger:
      return integer_ < 0 ? absl::StrCat("(", integer_, ")") : absl::StrCat(integer_);
    case Kind::kReal: {
      if (std::isinf(real_)) return real_ > 0 ? "9e999" : "(-9e999)";
      const std::string text = TextOfDouble(real_);
      const bool whole = text.find_first_not_of("-0123456789") == std::string::npos;
      return absl::StrCat("(", text, whole ? ".0)" : ")");
    }
    case Kind::kText:
      return QuotedText(bytes());
    case Kind::kBytes:
      return absl::StrCat("x'", absl::BytesToHexString(std::string(bytes())), "'");
  }
  return "";
}

KeptType KeptTypeOf(std::string_view declared) {
  if (declared.ends_with(']')) {
    const size_t open = declared.find_first_of("[]");
    const std::string_view modifier = declared.substr(open + 1);  // varchar[(5)]
    const std::string element(declared.substr(0, open));
    if (!modifier.starts_with('(')) return {ArrayOf(KeptTypeOf(element).type)};
    KeptType type = KeptTypeOf(element + std::string(modifier.substr(0, modifier.find(']'))));
    if (type.type == kFloat4 || type.type == kFloat8) type.first.reset();  // it chose the type
    type.type = ArrayOf(type.type);
    return type;
  }
  const PgType* const known = FindPgType(declared);
  if (known == nullptr) return {};
  KeptType type{known->oid};
  const std::string text(declared);
  const size_t open = text.find('(');
  if (open != std::string::npos) {
    const std::vector<std::string> arguments = absl::StrSplit(text.substr(open + 1), ',');
    type.first = std::atoi(arguments[0].c_str());
    if (arguments.size() > 1) type.second = std::atoi(arguments[1].c_str());
  }
  if (known->shown == "character" && !type.first.has_value()) type.first = 1;
  const bool is_float = absl::StartsWithIgnoreCase(text, "float");
  if (is_float && type.first.value_or(53) <= 24) type.type = kFloat4;
  return type;
}

int KeptType::Scale() const { return type == kNumeric ? second : 0; }

uint32_t WidestOf(uint32_t type) {
  if (IsArray(type)) return ElementOf(type) == kInt4 ? ArrayOf(kInt8) : type;
  return type == kInt4 ? uint32_t{kInt8} : type == kFloat4 ? uint32_t{kFloat8} : type;
}

absl::Status Keep(const KeptType& type, SqlValue& value) {
  if (value.kind() == Kind::kNull) return absl::OkStatus();
  if (IsArray(type.type)) return KeepArray(type, value);
  switch (type.type) {
    case kInt2:
    case kInt4:
    case kInt8:
      return KeepInteger(type, value);
    case kNumeric:
      return KeepNumeric(type, value);
    case kFloat4:
    case kFloat8:
      return KeepFloat(type, value);
    case kBool:
      return KeepBool(type, value);
    case kBytea:
      return KeepBytes(type, value);
    case kDate:
    case kTime:
    case kTimestamp:
    case kTimestamptz:
      return KeepTime(type, value);
    case kInterval:
    case kUuid:
    case kJson:
    case kJsonb:
      return KeepOther(type, value);
    default: {
      const PgType* const known = FindPgType(type.type);
      const bool text = known != nullptr && known->shown.starts_with("character");
      return text ? KeepText(type, value) : absl::OkStatus();
    }
  }
}

absl::Status CheckText(const KeptType& type, std::string_view text) {
  SqlValue value = SqlValue::Text(text);
  const absl::Status kept = Keep(type, value);
  return absl::IsUnimplemented(kept) ? absl::OkStatus() : kept;
}

void AddKeptValues(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
