#include "compute/sql/session/portal.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/values/encoding.h"
#include "compute/sql/values/sql_state.h"
#include "quorum/base/check.h"

namespace hexad::compute::sql {
namespace {

// "$12" is parameter 12, wherever it stands; a plain "?" is the one of its place, as is one with a
// number that no client can give a value for.
int NumberOf(sqlite3_stmt* statement, int index) {
  const char* name = sqlite3_bind_parameter_name(statement, index);
  if (name == nullptr || name[0] != '$') return index;
  int number = 0;
  const auto parsed = std::from_chars(name + 1, name + std::strlen(name), number);
  const bool known = parsed.ec == std::errc() && number > 0 && number <= int{kMaxParameters};
  return known ? number : index;
}

Format FormatOf(const std::vector<Format>& formats, size_t i) {
  if (formats.empty()) return Format::kText;
  return formats.size() == 1 ? formats[0] : formats[i];
}

void SetType(Column& column, uint32_t type) {
  column.type = type;
  column.type_bytes = BytesOf(static_cast<Oid>(type));
}

std::vector<Oid> TypesOf(const std::vector<DeclaredColumn>& columns) {
  std::vector<Oid> types;
  for (const DeclaredColumn& column : columns) types.push_back(column.type);
  return types;
}

void NoteTold(PreparedStatement& prepared, const std::vector<Column>& columns) {
  if (!prepared.told.has_value()) prepared.told.emplace();
  prepared.told->clear();
  for (const Column& column : columns) prepared.told->push_back(column.type);
}

// kUnspecified where only the value can tell.
std::vector<Column> ColumnsOf(const PreparedStatement& prepared,
                              const std::vector<DeclaredColumn>& declared) {
  std::vector<Column> columns(declared.size());
  for (size_t i = 0; i < declared.size(); ++i) {
    columns[i].name = declared[i].result_name;
    columns[i].scale = declared[i].scale;
    const bool inferred = i < prepared.result_types.size();
    SetType(columns[i], declared[i].declared.has_value() ? uint32_t{declared[i].type}
                        : inferred                       ? prepared.result_types[i]
                                                         : uint32_t{kUnspecified});
  }
  return columns;
}

// With the blanks that fill it up; nothing: there is no room for any.
std::optional<std::string> Padded(sqlite3_value* value, size_t room) {
  if (room == 0 || sqlite3_value_type(value) != SQLITE_TEXT) return std::nullopt;
  std::string text(reinterpret_cast<const char*>(sqlite3_value_text(value)),
                   static_cast<size_t>(sqlite3_value_bytes(value)));
  const auto length = static_cast<size_t>(
      std::ranges::count_if(text, [](char byte) { return (byte & 0xc0) != 0x80; }));
  if (length >= room) return std::nullopt;
  text.append(room - length, ' ');
  return text;
}

// PostgreSQL's is a gigabyte; this one is in memory several times.
constexpr size_t kMaxRowBytes = 256 << 20;

}  // namespace

Portal::~Portal() {
  if (statement_ == nullptr) return;
  sqlite3_reset(statement());
  sqlite3_clear_bindings(statement());
  prepared_->idle = std::move(statement_);
}

std::optional<Report> Portal::Misfit(const Bind& bind) const {
  const auto violation = [](std::string message) {
    return Report{.sqlstate = kProtocolViolation, .message = std::move(message)};
  };
  const size_t count = bind.values.size();
  if (count != prepared_->types.size()) {
    return violation(absl::StrCat("bind message supplies ", count,
                                  " parameters, but the prepared statement requires ",
                                  prepared_->types.size()));
  }
  const auto columns =
      statement_ == nullptr ? size_t{0} : static_cast<size_t>(sqlite3_column_count(statement()));
  if (columns > 0 && bind.result_formats.size() > 1 && bind.result_formats.size() != columns) {
    return violation(absl::StrCat("bind message has ", bind.result_formats.size(),
                                  " result formats but query has ", columns, " columns"));
  }
  for (size_t i = 0; i < count; ++i) {
    const auto& value = bind.values[i];
    if (!value.has_value()) continue;
    const auto type = static_cast<Oid>(prepared_->types[i]);
    const bool binary = FormatOf(bind.formats, i) == Format::kBinary;
    if (!binary && !IsUtf8(*value)) return NotUtf8(*value);
    if (binary && BytesOf(type) > 0 && value->size() < static_cast<size_t>(BytesOf(type))) {
      return violation("insufficient data left in message");
    }
  }
  return std::nullopt;
}

bool Portal::NeedsZone(const Bind& bind) const {
  for (size_t i = 0; i < std::min(bind.values.size(), prepared_->column_types.size()); ++i) {
    if (!bind.values[i].has_value()) continue;
    const uint32_t given = prepared_->types[i];
    const uint32_t column = prepared_->column_types[i];
    const uint32_t wanted = column == kUnknown ? uint32_t{kDate} : column;  // compared with a date
    if (CastNeedsZone(given, wanted)) return true;
    const bool text =
        FormatOf(bind.formats, i) == Format::kText || given == kText || given == kVarchar;
    const std::string_view value = *bind.values[i];
    if (text && (TextNeedsZone(given, value) || TextNeedsZone(wanted, value))) return true;
  }
  return false;
}

absl::Status Portal::BindValues(const Bind& bind) {
  const size_t count = bind.values.size();
  if (statement_ == nullptr) return absl::OkStatus();
  result_formats_ = bind.result_formats;
  for (int index = 1; index <= sqlite3_bind_parameter_count(statement()); ++index) {
    const auto i = static_cast<size_t>(NumberOf(statement(), index) - 1);
    if (i >= count) continue;  // "?3" without "?2" leaves a hole, which stays null
    const auto type = static_cast<Oid>(prepared_->types[i]);
    const auto column = static_cast<Oid>(prepared_->column_types[i]);
    const absl::Status bound =
        BindValue(statement(), index, type, FormatOf(bind.formats, i), bind.values[i], column);
    if (!bound.ok()) return bound;
  }
  return absl::OkStatus();
}

bool Portal::GivesWhatWasTold() {
  const std::vector<DeclaredColumn>& declared = prepared_->declared.Of(statement());
  if (!prepared_->gives.has_value()) prepared_->gives = TypesOf(declared);
  return std::ranges::equal(declared, *prepared_->gives, {}, &DeclaredColumn::type);
}

int Portal::Step(SqlConnection& connection) {
  if (has_row_) return SQLITE_ROW;
  if (finished_) return SQLITE_DONE;
  const bool first = !std::exchange(begun_, true);
  if (first) connection.BeginStatement();
  int result = connection.Step(statement());
  // SQLite has prepared it again if the schema was another one.
  if (first && (result == SQLITE_ROW || result == SQLITE_DONE) && !GivesWhatWasTold()) {
    sqlite3_reset(statement());
    result = SQLITE_SCHEMA;
  }
  has_row_ = result == SQLITE_ROW;
  finished_ = !has_row_;
  // What it holds (its snapshot, if it is alone) is given back now, not when the portal is closed.
  if (finished_ && result == SQLITE_DONE) sqlite3_reset(statement());
  return result;
}

const std::vector<Column>& Portal::Columns() {
  if (described_ || statement_ == nullptr) return columns_;
  const std::vector<DeclaredColumn>& declared = prepared_->declared.Of(statement());
  columns_ = ColumnsOf(*prepared_, declared);
  for (size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    column.format = FormatOf(result_formats_, i);
    rooms_.push_back(declared[i].room);
    if (column.type != kUnspecified) continue;
    const bool known = prepared_->told.has_value() && i < prepared_->told->size();
    const Oid of_value =
        has_row_ ? TypeOfValue(sqlite3_column_value(statement(), static_cast<int>(i))) : kText;
    SetType(column, known ? (*prepared_->told)[i] : of_value);
  }
  described_ = true;
  return columns_;
}

void Portal::Describe(Answers& answers) {
  if (!described_) prepared_->told.reset();
  const std::vector<Column>& columns = Columns();
  NoteTold(*prepared_, columns);
  answers.RowDescription(columns);
}

void Portal::Introduce(Answers& answers) {
  if (std::exchange(introduced_, true)) return;
  if (!copies_out()) return Describe(answers);
  const std::vector<Column>& columns = Columns();
  answers.CopyOutResponse(columns.size());
  if (!prepared_->copy->format.header) return;
  std::string header;
  AppendCopyHeader(prepared_->copy->format, columns, header);
  answers.CopyData(header);
}

absl::Status Portal::GiveRow(Answers& answers) {
  INVARIANT(has_row_);
  const std::vector<Column>& columns = Columns();
  if (static_cast<size_t>(sqlite3_data_count(statement())) != columns.size()) {
    return absl::InvalidArgumentError(
        "the table was changed: prepare the statement again, its rows have other columns now");
  }
  has_row_ = false;
  ++rows_;
  if (copies_out()) {
    std::string line;
    AppendCopyRow(prepared_->copy->format, statement(), columns, line);
    answers.CopyData(line);
    return absl::OkStatus();
  }
  answers.BeginRow(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    sqlite3_value* value = sqlite3_column_value(statement(), static_cast<int>(i));
    const auto padded = Padded(value, rooms_[i]);
    if (padded.has_value()) answers.Value(*padded);
    const absl::Status given =
        padded.has_value() ? absl::OkStatus() : AppendValue(value, columns[i], answers);
    if (!given.ok()) {
      answers.DropRow();
      return given;
    }
    if (answers.row_bytes() > kMaxRowBytes) {
      answers.DropRow();
      return absl::ResourceExhaustedError("a row of more than 256 MiB cannot be sent");
    }
  }
  answers.EndRow();
  return absl::OkStatus();
}

void DescribeColumns(PreparedStatement& prepared, sqlite3_stmt* statement, Answers& answers) {
  const std::vector<DeclaredColumn>& declared = prepared.declared.Of(statement);
  std::vector<Column> columns = ColumnsOf(prepared, declared);
  for (Column& column : columns) {
    if (column.type == kUnspecified) SetType(column, kText);
  }
  prepared.gives = TypesOf(declared);
  NoteTold(prepared, columns);
  answers.RowDescription(columns);
}

int ParametersOf(sqlite3_stmt* statement) {
  int highest = 0;
  for (int index = 1; index <= sqlite3_bind_parameter_count(statement); ++index) {
    highest = std::max(highest, NumberOf(statement, index));
  }
  return highest;
}

}  // namespace hexad::compute::sql
