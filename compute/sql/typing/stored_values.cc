#include "compute/sql/typing/stored_values.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/catalogue/sequences.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/sql_state.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

bool IsNumberType(uint32_t type) {
  const PgType* const known = FindPgType(type);
  return known != nullptr && known->category == 'N';
}

bool IsTextType(uint32_t type) {
  const PgType* const known = FindPgType(type);
  return known != nullptr && known->category == 'S';
}

// Whether PostgreSQL has an assignment cast.
bool MayBeStored(uint32_t from, uint32_t to) {
  if (from == kUnspecified || from == kUnknown || from == to || IsTextType(to)) return true;
  if (FindPgType(from) == nullptr) return true;
  if (IsNumberType(to)) return IsNumberType(from);
  if (to == kBool) return false;
  if (IsTextType(from)) return false;
  return !IsNumberType(from) && from != kBool;
}

// Texts and bytes without a length are kept as they are.
bool ChangesNothing(const KeptType& type) {
  if (type.IsAnything() || type.type == kBytea) return true;
  if (IsArray(type.type)) return false;
  return IsTextType(type.type) ? !type.first.has_value() : FindPgType(type.type)->cast == "text";
}

// A number or a text as SQLite reads it; nothing: something else.
std::optional<SqlValue> ValueOf(const std::string& literal, const KeptType& type) {
  if (literal.starts_with('\'')) return SqlValue::Text(Unquoted(literal));
  int64_t whole = 0;
  double number = 0;
  if (absl::SimpleAtoi(literal, &whole)) return SqlValue::Of(whole);
  const bool is_number = literal.find_first_not_of("0123456789.eE+-") == std::string::npos &&
                         absl::SimpleAtod(literal, &number);
  if (!is_number) return std::nullopt;
  // Its digits are counted.
  return type.type == kNumeric ? SqlValue::Text(std::string(literal)) : SqlValue::Of(number);
}

Report OnlyGenerated(const StoredColumn& column) {
  return {.sqlstate = "428C9",
          .message =
              absl::StrCat("cannot insert a non-DEFAULT value into column \"", column.name, "\""),
          .detail = {},
          .hint = "it is GENERATED ALWAYS AS IDENTITY: leave the column out"};
}

Report ReportOfText(const std::string& message) {
  return ReportOfValue(absl::InvalidArgumentError(message), kSyntaxError);
}

double NumberIn(const SqlValue& value) {
  return value.kind() == SqlValue::Kind::kReal ? value.real()
                                               : static_cast<double>(value.integer());
}

// SQLite would keep the one as it would the other.
bool IsSame(const std::string& literal, const SqlValue& kept) {
  if (kept.kind() == SqlValue::Kind::kText) {
    return literal.starts_with('\'') && Unquoted(literal) == kept.bytes();
  }
  int64_t whole = 0;
  if (absl::SimpleAtoi(literal, &whole) && kept.kind() == SqlValue::Kind::kInteger) {
    return whole == kept.integer();
  }
  double number = 0;
  return !literal.starts_with('\'') && absl::SimpleAtod(literal, &number) &&
         number == NumberIn(kept);
}

// Of a query's results, also behind a star. None: it cannot be prepared by itself.
std::vector<uint32_t> TypesOfQuery(SqlConnection& connection, const std::string& query) {
  const auto prepared = connection.Prepare(query, /*lasting=*/false);
  if (prepared.statement == nullptr) return {};
  const EditedStatement tokens(query);
  const StatementTypes inferred(connection, tokens);
  const std::vector<std::string> names = ResultNamesOf(prepared.statement.get());
  std::vector<uint32_t> types(names.size());
  for (size_t i = 0; i < names.size(); ++i) types[i] = inferred.OfResult(names, i);
  return types;
}

}  // namespace

size_t StoredValues::Next(size_t i) const { return std::max(i, statement_.Matching(i)) + 1; }

// Between commas.
std::vector<TokenRange> StoredValues::PartsIn(size_t open) const {
  std::vector<TokenRange> parts;
  const size_t close = statement_.Matching(open);
  size_t begin = open + 1;
  for (size_t i = begin; i < close; i = Next(i)) {
    if (!statement_[i].Is(",")) continue;
    parts.push_back({begin, i});
    begin = i + 1;
  }
  if (begin < close) parts.push_back({begin, close});
  return parts;
}

const StoredColumn* StoredValues::Find(std::string_view name) const {
  const auto found = std::ranges::find_if(
      columns_, [&](const StoredColumn& column) { return SameWord(column.name, name); });
  return found == columns_.end() ? nullptr : &*found;
}

std::optional<Report> StoredValues::Fit() {
  const auto is_one_of = [this](size_t i, std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words, [&](std::string_view word) { return Is(i, word); });
  };
  size_t verb = 0;
  if (Is(0, "WITH")) {
    while (verb < statement_.size() &&
           !is_one_of(verb, {"INSERT", "REPLACE", "UPDATE", "SELECT", "DELETE", "VALUES"})) {
      verb = Next(verb);
    }
  }
  if (!is_one_of(verb, {"INSERT", "REPLACE", "UPDATE"})) return std::nullopt;
  size_t at = verb + 1;
  if (Is(at, "OR")) at += 2;
  const bool updates = Is(verb, "UPDATE");
  if (!updates) ++at;  // INTO
  while (statement_[at + 1].Is(".")) at += 2;
  table_ = Unquoted(statement_[at].text);
  columns_ = StoredColumnsOf(connection_, table_);
  if (columns_.empty()) return std::nullopt;  // SQLite says so
  if (!updates) return Insert(at + 1);
  while (at < statement_.size() && !Is(at, "SET")) ++at;
  return Assign(at + 1);
}

std::optional<Report> StoredValues::Insert(size_t at) {
  std::string row = QuotedName(table_);
  if (Is(at, "AS")) {
    row = statement_[at + 1].text;
    at += 2;
  }
  const size_t names = at;
  const bool named = statement_[at].Is("(");
  if (named) {
    for (const TokenRange& name : PartsIn(at)) {
      const StoredColumn* const column = Find(Unquoted(statement_[name.begin].text));
      if (column == nullptr) return std::nullopt;
      targets_.push_back(column);
    }
    at = statement_.Matching(at) + 1;
  } else if (!Is(at, "DEFAULT")) {
    for (const StoredColumn& column : columns_) targets_.push_back(&column);
  }
  if (named || Is(at, "DEFAULT")) AddLeftOut();
  if (named && !added_names_.empty()) {
    statement_.PutBefore(statement_.Matching(names), absl::StrCat(", ", added_names_));
  }
  if (Is(at, "DEFAULT")) {
    if (added_names_.empty()) return std::nullopt;
    statement_.Replace(at, absl::StrCat("(", added_names_, ")"));
    statement_.Replace(at + 1, absl::StrCat("VALUES (", added_values_, ")"));
    return std::nullopt;
  }
  size_t end = at;
  while (end < statement_.size() && !Is(end, "RETURNING") &&
         !(Is(end, "ON") && Is(end + 1, "CONFLICT"))) {
    end = Next(end);
  }
  end = std::min(end, statement_.size());
  auto refusal = Is(at, "VALUES") ? Rows(at + 1) : Query(at, end);
  if (refusal.has_value()) return refusal;
  const bool several = !Is(at, "VALUES") || Next(at + 1) < end;
  return Upsert(end, row, several);
}

// ON CONFLICT ... DO UPDATE SET. `row`: what it calls the row that is there.
std::optional<Report> StoredValues::Upsert(size_t at, const std::string& row, bool several) {
  for (; at < statement_.size(); at = Next(at)) {
    if (!Is(at, "SET")) continue;
    if (auto refusal = Assign(at + 1)) return refusal;
    if (!several || !connection_.DeclaredType(table_, "rowid").has_value()) continue;
    before_.push_back(absl::StrCat("select pg_watch(", QuotedText(table_), ")"));
    size_t end = at + 1;
    while (statement_[end - 1].Is(",") || end == at + 1) end = EndOfAssignment(end) + 1;
    --end;  // behind the last assignment
    const std::string once = absl::StrCat(" pg_once(", row, ".rowid) ");
    if (Is(end, "WHERE")) {
      statement_.PutAfter(end, absl::StrCat(once, "AND ("));
      statement_.PutAfter(EndOfAssignment(end + 1) - 1, ")");
    } else {
      statement_.PutAfter(end - 1, absl::StrCat(" WHERE", once));
    }
  }
  return std::nullopt;
}

std::optional<Report> StoredValues::Rows(size_t at) {
  for (; statement_[at].Is("("); ++at) {
    const std::vector<TokenRange> values = PartsIn(at);
    if (values.size() != targets_.size()) return std::nullopt;  // SQLite says so
    for (size_t i = 0; i < values.size(); ++i) {
      if (auto refusal = Store(values[i], *targets_[i])) return refusal;
    }
    at = statement_.Matching(at);
    if (!added_values_.empty()) statement_.PutBefore(at, absl::StrCat(", ", added_values_));
    if (!statement_[++at].Is(",")) return std::nullopt;
  }
  return std::nullopt;
}

// INSERT INTO t (a, b) SELECT ...: its rows are converted one by one.
std::optional<Report> StoredValues::Query(size_t begin, size_t end) {
  const bool as_it_is =
      added_values_.empty() && std::ranges::all_of(targets_, [](const StoredColumn* column) {
        return ChangesNothing(column->kept) && !column->is_key;
      });
  if (as_it_is || begin >= end) return std::nullopt;
  const size_t first = begin + (Is(begin + 1, "DISTINCT") || Is(begin + 1, "ALL") ? 2 : 1);
  auto items = Is(begin, "SELECT") ? types_.ItemsFrom(first) : std::vector<StatementItem>();
  if (items.size() != targets_.size()) items.clear();  // a star hides some
  std::vector<uint32_t> hidden;
  if (items.empty() && connection_.facts().has_zone && Is(0, "INSERT")) {
    hidden =
        TypesOfQuery(connection_, {statement_[begin].text.data(), statement_[end].text.data()});
  }
  std::string names;
  std::string values;
  for (size_t i = 0; i < targets_.size(); ++i) {
    if (targets_[i]->ids == Ids::kOnlyCounted) return OnlyGenerated(*targets_[i]);
    const uint32_t type =
        i < items.size() ? types_.OfSide(items[i].begin, items[i].end) : uint32_t{kUnspecified};
    if (auto refusal = Mismatch(type, *targets_[i])) return refusal;
    NoteZone(i < hidden.size() ? hidden[i] : type, *targets_[i]);
    const CallsAround calls = CallsFor(*targets_[i], type == kFloat8);
    absl::StrAppend(&names, i == 0 ? "c" : ", c", i);
    absl::StrAppend(&values, i == 0 ? "" : ", ", calls.before, "c", i, calls.after);
  }
  if (!added_values_.empty()) absl::StrAppend(&values, ", ", added_values_);
  statement_.PutBefore(begin, absl::StrCat("WITH pg_row(", names, ") AS ("));
  // Without WHERE, ON CONFLICT would be a join's.
  statement_.PutAfter(end - 1, absl::StrCat(") SELECT ", values, " FROM pg_row WHERE true"));
  return std::nullopt;
}

// --- UPDATE t SET, and ON CONFLICT DO UPDATE SET --------------------------------------------------

size_t StoredValues::EndOfAssignment(size_t at) const {
  const auto ends = [&](size_t i) {
    return statement_[i].Is(",") || (Is(i, "FROM") && !Is(i - 1, "DISTINCT")) || Is(i, "WHERE") ||
           Is(i, "RETURNING") || Is(i, "ORDER") || Is(i, "LIMIT") ||
           (Is(i, "ON") && Is(i + 1, "CONFLICT"));
  };
  while (at < statement_.size() && !ends(at)) at = Next(at);
  return std::min(at, statement_.size());
}

std::optional<Report> StoredValues::Assign(size_t at) {
  for (;; ++at) {
    const size_t sign = Next(at);
    if (!statement_[sign].Is("=")) return std::nullopt;
    const size_t end = EndOfAssignment(sign + 1);
    if (end == sign + 1) return std::nullopt;
    if (statement_[at].Is("(")) {
      if (auto refusal = AssignRow(at, sign + 1)) return refusal;
    } else if (const StoredColumn* const column = Find(Unquoted(statement_[at].text))) {
      if (auto refusal = Store({sign + 1, end}, *column)) return refusal;
    }
    at = end;
    if (!statement_[at].Is(",")) return std::nullopt;
  }
}

// (a, b) = (1, 2), (a, b) = (SELECT ...)
std::optional<Report> StoredValues::AssignRow(size_t open, size_t value) {
  targets_.clear();
  for (const TokenRange& name : PartsIn(open)) {
    const StoredColumn* const column = Find(Unquoted(statement_[name.begin].text));
    if (column == nullptr) return std::nullopt;
    targets_.push_back(column);
  }
  if (!statement_[value].Is("(")) return std::nullopt;
  added_values_.clear();
  if (Is(value + 1, "SELECT") || Is(value + 1, "WITH")) {
    return Query(value + 1, statement_.Matching(value));
  }
  const std::vector<TokenRange> values = PartsIn(value);
  for (size_t i = 0; values.size() == targets_.size() && i < values.size(); ++i) {
    if (auto refusal = Store(values[i], *targets_[i])) return refusal;
  }
  return std::nullopt;
}

// --- what a column gets --------------------------------------------------------------------------

void StoredValues::AddLeftOut() {
  for (const StoredColumn& column : columns_) {
    if (std::ranges::count(targets_, &column) > 0) continue;
    if (connection_.facts().has_zone && column.otherwise.has_value()) {
      needs_zone_ |= DefaultNeedsZone(connection_, *column.otherwise, column.kept.type);
    }
    const auto value = OfLeftOut(column);
    if (!value.has_value()) continue;
    const char* const comma = added_names_.empty() ? "" : ", ";
    absl::StrAppend(&added_names_, comma, QuotedName(column.name));
    absl::StrAppend(&added_values_, comma, *value);
  }
}

// Nothing: SQLite gives it the right one.
std::optional<std::string> StoredValues::OfLeftOut(const StoredColumn& column) {
  if (column.ids != Ids::kNone) {
    if (!connection_.DeclaredType(kSequenceTable, "last").has_value()) {
      before_.emplace_back(kMakeSequences);
    }
    return absl::StrCat("pg_next_id(", QuotedText(table_), ", ", LargestId(column.kept.type), ")");
  }
  const CallsAround calls = CallsFor(column, /*halves_to_even=*/false);
  if (!column.otherwise.has_value()) {
    if (!column.is_key) return std::nullopt;
    return absl::StrCat(calls.before, "NULL", calls.after);
  }
  if (ChangesNothing(column.kept)) return std::nullopt;
  const std::string& otherwise = *column.otherwise;
  if (auto value = ValueOf(otherwise, column.kept); value.has_value()) {
    if (Keep(column.kept, *value).ok() && IsSame(otherwise, *value)) return std::nullopt;
  } else if (!IsNumberType(column.kept.type) && !IsTextType(column.kept.type)) {
    return std::nullopt;  // now(), true
  }
  return absl::StrCat(calls.before, "(", otherwise, ")", calls.after);
}

std::string StoredValues::NullError(const StoredColumn& column) const {
  return absl::StrCat("null value in column \"", column.name, "\" of relation \"", table_,
                      "\" violates not-null constraint");
}

std::optional<Report> StoredValues::Mismatch(uint32_t type, const StoredColumn& column) {
  if (ChangesNothing(column.kept) || MayBeStored(type, column.kept.type)) return std::nullopt;
  Report report = ReportOfText(absl::StrCat("column \"", column.name, "\" is of type ",
                                            FormatType(column.kept.type, -1),
                                            " but expression is of type ", FormatType(type, -1)));
  report.hint = "rewrite or cast the expression";
  return report;
}

std::optional<Report> StoredValues::Store(const TokenRange& value, const StoredColumn& column) {
  if (column.ids == Ids::kOnlyCounted) return OnlyGenerated(column);
  const Token& first = statement_[value.begin];
  const bool alone = value.end == value.begin + 1;
  if (alone && Is(value.begin, "NULL")) {
    if (!column.is_key) return std::nullopt;
    return ReportOfText(NullError(column));
  }
  const bool changes = !ChangesNothing(column.kept);
  if (!changes && !column.is_key) return std::nullopt;
  const bool negative = value.end == value.begin + 2 && first.Is("-");
  const bool number = (alone && first.kind == TokenKind::kNumber) ||
                      (negative && statement_[value.begin + 1].kind == TokenKind::kNumber);
  if (number || (alone && first.kind == TokenKind::kString)) return StoreLiteral(value, column);
  const uint32_t type = types_.OfSide(value.begin, value.end);
  if (auto refusal = Mismatch(type, column)) return refusal;
  NoteZone(type, column);
  if (alone && (Is(value.begin, "TRUE") || Is(value.begin, "FALSE"))) return std::nullopt;
  const CallsAround calls = CallsFor(column, /*halves_to_even=*/type == kFloat8 || type == kFloat4);
  statement_.PutBefore(value.begin, calls.before);
  statement_.PutAfter(value.end - 1, calls.after);
  return std::nullopt;
}

std::optional<Report> StoredValues::StoreLiteral(const TokenRange& value,
                                                 const StoredColumn& column) {
  if (ChangesNothing(column.kept)) return std::nullopt;
  std::string literal;
  for (size_t i = value.begin; i < value.end; ++i) literal += statement_[i].text;
  auto kept = ValueOf(literal, column.kept);
  if (!kept.has_value()) return std::nullopt;
  const bool text = literal.starts_with('\'');
  if (!text) {
    if (auto refusal = Mismatch(kInt4, column)) return refusal;
  }
  if (const absl::Status fits = Keep(column.kept, *kept); !fits.ok()) {
    // 'now' is a time, and the cast that stands there knows it.
    const bool word = text && absl::ascii_isalpha(static_cast<unsigned char>(literal[1]));
    if (word && !IsNumberType(column.kept.type) && !IsTextType(column.kept.type)) {
      return std::nullopt;
    }
    return ReportOfText(std::string(fits.message()));
  }
  if (IsSame(literal, *kept)) return std::nullopt;
  statement_.Replace(value.begin, kept->Literal());
  statement_.DropFrom(value.begin + 1, value.end);
  return std::nullopt;
}

// A value of unknown type may be a local time.
void StoredValues::NoteZone(uint32_t type, const StoredColumn& column) {
  needs_zone_ |= CastNeedsZone(type, column.kept.type) ||
                 (type == kUnspecified && column.kept.type == kTimestamptz);
}

CallsAround KeptCalls(const KeptType& type, bool halves_to_even) {
  CallsAround calls;
  if (!ChangesNothing(type)) {
    const bool even =
        halves_to_even && (type.type == kInt2 || type.type == kInt4 || type.type == kInt8);
    calls.before = even ? "pg_kept(pg_to_even(" : "pg_kept(";
    calls.after =
        absl::StrCat(even ? ")" : "", ", ", type.type, ", ",
                     type.first.has_value() ? absl::StrCat(*type.first) : std::string("NULL"), ", ",
                     type.second, ")");
  }
  return calls;
}

CallsAround StoredValues::CallsFor(const StoredColumn& column, bool halves_to_even) const {
  CallsAround calls = KeptCalls(column.kept, halves_to_even);
  if (column.is_key) {
    calls.before = absl::StrCat("pg_never_null(", calls.before);
    absl::StrAppend(&calls.after, ", ", QuotedText(column.name), ", ", QuotedText(table_), ")");
  }
  return calls;
}

}  // namespace hexad::compute::sql
