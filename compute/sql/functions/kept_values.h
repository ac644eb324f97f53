// What a column keeps of a value: PostgreSQL's assignment casts. SQLite keeps whatever it is given,
// so values are converted on their way in: a parameter when it is bound, a literal when its
// statement is prepared, and what is computed by pg_kept(value, type, first, second).
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace hexad::compute::sql {

// A value of SQLite's outside of it.
class SqlValue {
 public:
  enum class Kind : uint8_t { kNull, kInteger, kReal, kText, kBytes };

  SqlValue() = default;
  static SqlValue Of(int64_t number);
  static SqlValue Of(double number);
  // Of bytes that outlive it, or of its own.
  static SqlValue Text(std::string_view text);
  static SqlValue Text(std::string&& text);
  static SqlValue Bytes(std::string_view bytes);
  static SqlValue Bytes(std::string&& bytes);
  static SqlValue Of(sqlite3_value* value);

  Kind kind() const { return kind_; }
  int64_t integer() const { return integer_; }
  double real() const { return real_; }
  std::string_view bytes() const { return owned_.has_value() ? *owned_ : bytes_; }

  void Give(sqlite3_context* context) const;
  // As SQLite reads it in a statement.
  std::string Literal() const;

 private:
  Kind kind_ = Kind::kNull;
  int64_t integer_ = 0;
  double real_ = 0;
  std::string_view bytes_;
  std::optional<std::string> owned_;
};

struct KeptType {
  uint32_t type = 0;              // pg_type.oid; kUnspecified: whatever comes is kept
  std::optional<int> first = {};  // varchar(first), numeric(first, second), timestamp(first)
  int second = 0;

  bool IsAnything() const { return type == 0; }
  int Scale() const;  // of a numeric(10,2): 2; 0: it is another type
  bool operator==(const KeptType&) const = default;
};
// "NUMERIC(10,2)". Types that only SQLite has keep whatever comes. An array has the length or
// precision of its elements.
KeptType KeptTypeOf(std::string_view declared);

// The type whose range applies outside a column. A bigserial is reported as int4.
uint32_t WidestOf(uint32_t type);

// INVALID_ARGUMENT or OUT_OF_RANGE, in PostgreSQL's words, of which SqlStateOf makes its code.
absl::Status Keep(const KeptType& type, SqlValue& value);
// The same errors for a text, except that valid values which no column can store (NaN) pass.
absl::Status CheckText(const KeptType& type, std::string_view text);

}  // namespace hexad::compute::sql
