// PostgreSQL's types for SQLite's values: what a column is called, and how a value crosses the wire
// in either format. SQLite's values have types of their own, whatever their column says: one that
// does not fit what was announced is an error in binary, and itself in text.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// pg_type.oid
enum Oid : uint32_t {
  kUnspecified = 0,
  kBool = 16,
  kBytea = 17,
  kChar = 18,  // one byte: "char", and char1 in our catalogue
  kInt8 = 20,
  kInt2 = 21,
  kInt4 = 23,
  kOid = 26,
  kText = 25,
  kFloat4 = 700,
  kFloat8 = 701,
  kUnknown = 705,
  kJson = 114,
  kVarchar = 1043,
  kDate = 1082,
  kTime = 1083,
  kTimestamp = 1114,
  kTimestamptz = 1184,
  kInterval = 1186,
  kNumeric = 1700,
  kUuid = 2950,
  kJsonb = 3802,
};

// Of a column declared so ("VARCHAR(20)", "integer"); nullptr: an expression. By SQLite's rules of
// affinity where PostgreSQL has no such name.
Oid TypeOfDeclared(const char* declared);
// Of a value that is there.
Oid TypeOfValue(sqlite3_value* value);
// pg_type.typlen: -1 for what varies.
int16_t BytesOf(Oid type);

// Appends a row's value. INVALID_ARGUMENT: it has no binary form as `type`.
absl::Status AppendValue(sqlite3_value* value, const Column& column, Answers& answers);

// The shortest text that reads back as the same number.
std::string TextOfDouble(double number);
// A finite number's first 15 digits, without an exponent.
std::string DecimalOfDouble(double number);
// Pads a decimal with zeros: 10.5 with a scale of 2 is 10.50.
std::string WithScale(std::string decimal, int scale);
// A number as a real shows it: the shortest one that is the same in four bytes. Infinity: it is too
// large for one.
double ShownAsReal(double number);
// Of "t", "yes", "off" ...; nullopt: of nothing like it.
std::optional<bool> ReadBool(std::string_view text);
// What is not null, as the text format has it. The view is `value`'s, or of `scratch`.
// `scale`: as Column's.
std::string_view TextForm(sqlite3_value* value, uint32_t type, std::string& scratch, int scale = 0);

// Binds parameter `index` (from 1). `column`: the type of the column that it is for, if that is
// known: a date that is put among timestamps is kept as one. INVALID_ARGUMENT: bytes that are no
// value of the type.
absl::Status BindValue(sqlite3_stmt* statement, int index, Oid type, Format format,
                       std::optional<std::string_view> bytes, Oid column = kUnspecified);

}  // namespace hexad::compute::sql
