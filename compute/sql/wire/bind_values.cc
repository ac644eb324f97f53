// Parameters, from a client's bytes to SQLite's values (types.h).
#include <algorithm>
#include <array>
#include <bit>
#include <cctype>
#include <cmath>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/kept_values.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

int64_t FromBigEndian(std::string_view bytes) {
  // The sign is the first byte's.
  int64_t value = static_cast<int8_t>(bytes[0]);
  for (const char byte : bytes.substr(1)) value = value * 256 + static_cast<uint8_t>(byte);
  return value;
}

absl::Status WrongSize(size_t bytes) {
  return absl::InvalidArgumentError(
      absl::StrCat("a binary parameter of ", bytes, " bytes does not fit its type"));
}

absl::Status BindText(sqlite3_stmt* statement, int index, std::string_view text) {
  if (!IsUtf8(text)) return absl::InvalidArgumentError(NotUtf8(text).message);
  sqlite3_bind_text64(statement, index, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  return absl::OkStatus();
}

absl::Status BindBlob(sqlite3_stmt* statement, int index, std::string_view bytes) {
  sqlite3_bind_blob64(statement, index, bytes.data(), bytes.size(), SQLITE_TRANSIENT);
  return absl::OkStatus();
}

absl::Status BindDouble(sqlite3_stmt* statement, int index, double number) {
  // SQLite would make it null.
  if (std::isnan(number)) return absl::InvalidArgumentError("NaN cannot be kept here");
  sqlite3_bind_double(statement, index, number);
  return absl::OkStatus();
}

// From the first to the last that is no zero.
int SignificantDigits(std::string_view number) {
  constexpr std::string_view kNoZero = "123456789";
  number = number.substr(0, number.find_first_of("eE"));
  const size_t first = number.find_first_of(kNoZero);
  if (first == std::string_view::npos) return 0;
  const size_t last = number.find_last_of(kNoZero);
  const size_t point = number.find('.', first);
  return static_cast<int>(last - first) + (point < last ? 0 : 1);
}

// As a column of numbers would have it: an integer, or a double that holds all of its digits. With
// more of them it stays text, and exact.
absl::Status BindNumeric(sqlite3_stmt* statement, int index, std::string_view text) {
  const std::string number(text);
  int64_t whole = 0;
  double value = 0;
  if (absl::SimpleAtoi(number, &whole)) {
    sqlite3_bind_int64(statement, index, whole);
    return absl::OkStatus();
  }
  if (absl::Status valid = CheckText({kNumeric}, text); !valid.ok()) return valid;
  return !absl::SimpleAtod(number, &value) ||
                 SignificantDigits(text) > std::numeric_limits<double>::digits10
             ? BindText(statement, index, text)
             : BindDouble(statement, index, value);
}

absl::Status BindAs(sqlite3_stmt* statement, int index, Oid column, std::string_view text) {
  constexpr std::string_view kMidnight = " 00:00:00";
  if (column == kUnknown && text.ends_with(kMidnight)) text.remove_suffix(kMidnight.size());
  if (column == kText || column == kVarchar || column == kUnspecified) {
    return BindText(statement, index, text);
  }
  const auto kept = KeptText(column, text);
  return BindText(statement, index, kept.has_value() ? std::string_view(*kept) : text);
}

absl::Status BindBinary(sqlite3_stmt* statement, int index, Oid type, std::string_view bytes,
                        Oid column) {
  const int16_t expected = BytesOf(type);
  if (expected >= 0 && bytes.size() != static_cast<size_t>(expected)) {
    return WrongSize(bytes.size());
  }
  switch (type) {
    case kBool:
    case kInt2:
    case kInt4:
    case kInt8:
      sqlite3_bind_int64(statement, index, FromBigEndian(bytes));
      return absl::OkStatus();
    case kOid:
      sqlite3_bind_int64(statement, index, static_cast<uint32_t>(FromBigEndian(bytes)));
      return absl::OkStatus();
    case kFloat4: {
      const auto bits = static_cast<uint32_t>(FromBigEndian(bytes));
      return BindDouble(statement, index, double{std::bit_cast<float>(bits)});
    }
    case kFloat8:
      return BindDouble(statement, index, std::bit_cast<double>(FromBigEndian(bytes)));
    case kBytea:
    case kUnspecified:  // only a client with bytes sends them so, without asking what they are
      return BindBlob(statement, index, bytes);
    case kText:
    case kVarchar:
      return BindAs(statement, index, column, bytes);
    default:
      break;
  }
  const auto text = TextOfBinary(type, bytes);
  if (!text.ok()) return text.status();
  return type == kNumeric ? BindNumeric(statement, index, *text)
                          : BindAs(statement, index, column, *text);
}

}  // namespace

std::optional<bool> ReadBool(std::string_view text) {
  const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(std::string(text)));
  if (word.empty() || word == "o") return std::nullopt;  // any unambiguous prefix is valid
  const auto is = [&](std::string_view full) { return full.starts_with(word); };
  if (is("true") || is("yes") || is("on") || is("1")) return true;
  if (is("false") || is("no") || is("off") || is("0")) return false;
  return std::nullopt;
}

absl::Status BindValue(sqlite3_stmt* statement, int index, Oid type, Format format,
                       std::optional<std::string_view> bytes, Oid column) {
  if (!bytes.has_value()) {
    sqlite3_bind_null(statement, index);
    return absl::OkStatus();
  }
  if (format == Format::kBinary) return BindBinary(statement, index, type, *bytes, column);
  if (type == kNumeric) return BindNumeric(statement, index, *bytes);
  if (IsArray(type)) return BindAs(statement, index, column, *KeptText(type, *bytes));
  if (type == kText || type == kVarchar || type == kUnspecified) {
    return BindAs(statement, index, column, *bytes);
  }
  SqlValue value = SqlValue::Text(*bytes);
  if (absl::Status kept = Keep({type == kOid ? uint32_t{kInt8} : WidestOf(type)}, value);
      !kept.ok()) {
    return type == kInt4 ? CheckText({type}, *bytes) : kept;
  }
  if (value.kind() == SqlValue::Kind::kText) return BindAs(statement, index, column, value.bytes());
  if (value.kind() == SqlValue::Kind::kBytes) return BindBlob(statement, index, value.bytes());
  if (value.kind() == SqlValue::Kind::kReal) return BindDouble(statement, index, value.real());
  sqlite3_bind_int64(statement, index, value.integer());
  return absl::OkStatus();
}

}  // namespace hexad::compute::sql
