#include "compute/sql/values/types.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <charconv>
#include <cmath>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/time_values.h"

namespace hexad::compute::sql {
namespace {

constexpr std::array<std::pair<std::string_view, Oid>, 6> kOnlyTheirNames = {{{"DATE", kDate},
                                                                              {"UUID", kUuid},
                                                                              {"JSON", kJson},
                                                                              {"JSONB", kJsonb},
                                                                              {"OID", kOid},
                                                                              {"CHAR1", kChar}}};

bool Has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

std::string_view BytesOfValue(sqlite3_value* value) {
  const void* bytes = sqlite3_value_blob(value);
  const auto size = static_cast<size_t>(sqlite3_value_bytes(value));
  return {static_cast<const char*>(bytes), bytes == nullptr ? 0 : size};
}

std::string_view TextOfValue(sqlite3_value* value) {
  const unsigned char* text = sqlite3_value_text(value);
  const auto size = static_cast<size_t>(sqlite3_value_bytes(value));
  return {reinterpret_cast<const char*>(text), text == nullptr ? 0 : size};
}

absl::Status NoBinary(const Column& column) {
  return absl::InvalidArgumentError(
      absl::StrCat("column ", column.name, " has a value that is not of its declared type"));
}

absl::Status AppendInteger(sqlite3_value* value, const Column& column, Answers& answers) {
  if (sqlite3_value_type(value) != SQLITE_INTEGER) return NoBinary(column);
  const int64_t number = sqlite3_value_int64(value);
  if (column.type == kInt8) {
    answers.Value(BigEndian(number));
    return absl::OkStatus();
  }
  if (column.type == kOid) {
    answers.Value(BigEndian(static_cast<uint32_t>(number)));
    return absl::OkStatus();
  }
  if (column.type == kBool) {
    answers.Value(std::string(1, number != 0 ? '\1' : '\0'));
    return absl::OkStatus();
  }
  const bool is_short = column.type == kInt2;
  const int64_t limit =
      is_short ? std::numeric_limits<int16_t>::max() : int64_t{std::numeric_limits<int32_t>::max()};
  if (number > limit || number < -limit - 1) return NoBinary(column);
  answers.Value(is_short ? BigEndian(static_cast<int16_t>(number))
                         : BigEndian(static_cast<int32_t>(number)));
  return absl::OkStatus();
}

absl::Status AppendNumeric(sqlite3_value* value, const Column& column, Answers& answers) {
  const int type = sqlite3_value_type(value);
  const double number = sqlite3_value_double(value);
  if (type != SQLITE_INTEGER && (type != SQLITE_FLOAT || !std::isfinite(number))) {
    return NoBinary(column);
  }
  std::string scratch;
  answers.Value(BinaryNumeric(TextForm(value, kNumeric, scratch, column.scale)));
  return absl::OkStatus();
}

absl::Status AppendBinary(sqlite3_value* value, const Column& column, Answers& answers) {
  switch (column.type) {
    case kBool:
    case kInt2:
    case kInt4:
    case kInt8:
    case kOid:
      return AppendInteger(value, column, answers);
    case kFloat8: {
      const int type = sqlite3_value_type(value);
      if (type != SQLITE_FLOAT && type != SQLITE_INTEGER) return NoBinary(column);
      answers.Value(BigEndian(std::bit_cast<int64_t>(sqlite3_value_double(value))));
      return absl::OkStatus();
    }
    case kNumeric:
      return AppendNumeric(value, column, answers);
    case kBytea:
      answers.Value(BytesOfValue(value));
      return absl::OkStatus();
    case kText:
    case kVarchar:
      answers.Value(TextOfValue(value));
      return absl::OkStatus();
    default:
      break;
  }
  const auto bytes = BinaryOfText(column.type, TextOfValue(value));
  if (!bytes.has_value()) return NoBinary(column);
  answers.Value(*bytes);
  return absl::OkStatus();
}

}  // namespace

Oid TypeOfDeclared(const char* declared) {
  if (declared == nullptr) return kText;
  const std::string name = absl::AsciiStrToUpper(declared);
  if (name.ends_with(']')) return kText;  // an array
  if (Has(name, "BOOL")) return kBool;
  const bool zoned = Has(name, "TZ") || Has(name, "WITH TIME ZONE");
  if (name.starts_with("TIMESTAMP")) return zoned ? kTimestamptz : kTimestamp;
  if (name.starts_with("TIME")) return zoned ? kText : kTime;
  for (const auto& [exactly, type] : kOnlyTheirNames) {
    if (name == exactly) return type;
  }
  if (Has(name, "INTERVAL")) return kInterval;  // no INT
  if (Has(name, "BIGINT") || Has(name, "INT8") || Has(name, "BIGSERIAL")) return kInt8;
  if (Has(name, "SMALLINT") || Has(name, "INT2")) return kInt2;
  if (Has(name, "INT") || Has(name, "SERIAL")) return kInt4;
  if (Has(name, "VARCHAR")) return kVarchar;
  if (Has(name, "CHAR") || Has(name, "CLOB") || Has(name, "TEXT")) return kText;
  if (Has(name, "BLOB") || Has(name, "BYTEA")) return kBytea;
  if (Has(name, "REAL") || Has(name, "FLOA") || Has(name, "DOUB")) return kFloat8;
  if (Has(name, "NUMERIC") || Has(name, "DECIMAL")) return kNumeric;
  return kText;
}

Oid TypeOfValue(sqlite3_value* value) {
  switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER:
      switch (sqlite3_value_subtype(value)) {
        case kIsBool:
          return kBool;
        case kIsInt2:
          return kInt2;
        case kIsInt4:
          return kInt4;
        default:
          return kInt8;
      }
    case SQLITE_FLOAT:
      return kFloat8;
    case SQLITE_BLOB:
      return kBytea;
    default:
      return kText;
  }
}

int16_t BytesOf(Oid type) {
  switch (type) {
    case kBool:
    case kChar:
      return 1;
    case kInt2:
      return 2;
    case kInt4:
    case kFloat4:
    case kDate:
    case kOid:
      return 4;
    case kInt8:
    case kFloat8:
    case kTime:
    case kTimestamp:
    case kTimestamptz:
      return 8;
    case kInterval:
    case kUuid:
      return 16;
    default:
      return -1;
  }
}

std::string TextOfDouble(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  // As PostgreSQL chooses: 100000, and 1e+15.
  const double size = std::abs(number);
  const bool fixed = size == 0 || (size >= 1e-4 && size < 1e15);
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, number,
                                 fixed ? std::chars_format::fixed : std::chars_format::scientific);
  return std::string(text, end.ptr);
}

// What a double holds of a decimal number are 15 digits; the others come from adding them up.
std::string DecimalOfDouble(double number) {
  char text[400];  // the smallest has 324 zeros before its digits
  char* end = std::to_chars(text, text + sizeof text, number, std::chars_format::scientific,
                            std::numeric_limits<double>::digits10 - 1)
                  .ptr;
  std::from_chars(text, end, number);
  end = std::to_chars(text, text + sizeof text, number, std::chars_format::fixed).ptr;
  return std::string(text, end);
}

std::string WithScale(std::string decimal, int scale) {
  constexpr int kMaxScale = 1000;  // as in PostgreSQL
  if (scale <= 0 || scale > kMaxScale) return decimal;
  if (decimal.find('.') == std::string::npos) decimal += '.';
  const size_t length = decimal.find('.') + 1 + static_cast<size_t>(scale);
  if (decimal.size() < length) decimal.resize(length, '0');
  return decimal;
}

double ShownAsReal(double number) {
  const auto narrow = static_cast<float>(number);
  if (!std::isfinite(narrow)) return narrow;
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, narrow);
  double shown = 0;
  std::from_chars(text, end.ptr, shown);
  return shown;
}

std::string_view TextForm(sqlite3_value* value, uint32_t type, std::string& scratch, int scale) {
  const int held = sqlite3_value_type(value);
  if (scale > 0 && held == SQLITE_INTEGER) {
    return scratch = WithScale(absl::StrCat(sqlite3_value_int64(value)), scale);
  }
  if (type == kBool && held == SQLITE_INTEGER) {
    return sqlite3_value_int64(value) != 0 ? "t" : "f";
  }
  if (held == SQLITE_FLOAT) {
    const double number = sqlite3_value_double(value);
    const bool decimal = type == kNumeric && std::isfinite(number);
    return scratch = decimal ? WithScale(DecimalOfDouble(number), scale) : TextOfDouble(number);
  }
  if (held == SQLITE_TEXT && type == kTimestamptz) return scratch = WithZone(TextOfValue(value));
  if (held == SQLITE_TEXT &&
      (type == kTimestamp || type == kDate || type == kTime || type == kInterval)) {
    const std::string_view text = TextOfValue(value);
    return scratch = KeptText(type, text).value_or(std::string(text));
  }
  if (held != SQLITE_BLOB) return TextOfValue(value);
  return scratch = absl::StrCat("\\x", absl::BytesToHexString(std::string(BytesOfValue(value))));
}

absl::Status AppendValue(sqlite3_value* value, const Column& column, Answers& answers) {
  if (sqlite3_value_type(value) == SQLITE_NULL) {
    answers.Null();
    return absl::OkStatus();
  }
  if (column.format == Format::kBinary) return AppendBinary(value, column, answers);
  std::string scratch;
  answers.Value(TextForm(value, column.type, scratch, column.scale));
  return absl::OkStatus();
}

}  // namespace hexad::compute::sql
