// CREATE, ALTER, DROP and what else names tables: PostgreSQL's types, options and defaults.
#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/catalogue/sequences.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/language/table_constraints.h"
#include "compute/sql/language/time_calls.h"
#include "compute/sql/typing/operand_types.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/typing/stored_columns.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// Types that only SQLite has, by their first word; and those of PostgreSQL's that are not here.
constexpr std::array<std::string_view, 9> kSqliteTypes = {
    "tinyint", "mediumint", "unsigned", "nchar", "nvarchar", "native", "varying", "double", "any"};
constexpr std::array<std::string_view, 24> kOtherTypes = {
    "bit",       "bit varying", "box",       "cidr",     "circle",  "int4multirange",
    "int4range", "int8range",   "line",      "lseg",     "macaddr", "macaddr8",
    "money",     "numrange",    "path",      "pg_lsn",   "point",   "polygon",
    "tsquery",   "tsrange",     "tstzrange", "tsvector", "varbit",  "daterange"};

constexpr char kInCreateTable[] = "state it in CREATE TABLE; SQLite cannot add it later";

class Definition {
 public:
  Definition(EditedStatement& statement, Translation& translation)
      : statement_(statement), translation_(translation) {}

  std::optional<Report> Translate() {
    if (Is(0, "CREATE")) return Create();
    if (Is(0, "ALTER") && Is(1, "TABLE")) return AlterTable();
    if (Is(0, "TRUNCATE")) return Truncate();
    if (Is(0, "VACUUM")) Vacuum();
    if (Is(0, "DROP")) return Drop();
    return std::nullopt;
  }

 private:
  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  bool Opens(size_t i) const { return statement_[i].Is("(") && statement_.Matching(i) > i; }
  std::string Name(size_t i) const { return Unquoted(statement_[i].text); }
  // The last part of a name that may be qualified; `at` goes behind it.
  size_t PassName(size_t& at) const {
    while (statement_[at + 1].Is(".")) at += 2;
    return at++;
  }

  std::optional<Report> Create() {
    size_t at = 1;
    if (Is(at, "UNLOGGED")) statement_.Drop(at++);
    while (Is(at, "TEMP") || Is(at, "TEMPORARY") || Is(at, "UNIQUE")) ++at;
    if (Is(at, "TABLE")) return CreateTable(at + 1);
    return Is(at, "INDEX") ? CreateIndex(at + 1) : std::nullopt;
  }

  std::optional<Report> CreateTable(size_t at) {
    const bool may_be_there = Is(at, "IF");
    if (may_be_there) at += 3;
    table_ = Name(PassName(at));
    if (Is(at, "PARTITION")) return NotSupported("PARTITION OF", "tables are not partitioned");
    if (!Opens(at)) return std::nullopt;
    const size_t close = statement_.Matching(at);
    References(at + 1);
    size_t begin = at + 1;
    for (size_t i = begin; i <= close; ++i) {
      if (Opens(i)) i = statement_.Matching(i);
      if (i < close && !statement_[i].Is(",")) continue;
      if (auto refusal = TableItem(begin, i, {at + 1, close})) return refusal;
      begin = i + 1;
    }
    // One that is there goes on counting.
    if (counts_ && !may_be_there) translation_.before.push_back(StartSequence(table_));
    return TableOptions(close + 1);
  }

  // To tables that there are, or to itself.
  void References(size_t at) {
    std::vector<size_t> others;
    for (; at < statement_.size(); ++at) {
      if (!Is(at, "REFERENCES")) continue;
      size_t name = at + 1;
      others.push_back(PassName(name));
    }
    if (!others.empty()) AskBefore("pg_refers_to", QuotedText(table_), others);
  }

  std::optional<Report> TableOptions(size_t at) {
    for (; at < statement_.size(); ++at) {
      if (Is(at, "INHERITS")) return NotSupported("INHERITS", "tables do not inherit");
      if (Is(at, "PARTITION")) return NotSupported("PARTITION BY", "tables are not partitioned");
      if (Is(at, "WITH") && Opens(at + 1)) statement_.DropFrom(at, statement_.Matching(at + 1) + 1);
      if (Is(at, "WITHOUT") && Is(at + 1, "OIDS")) statement_.DropFrom(at, at + 2);
      if (Is(at, "TABLESPACE")) statement_.DropFrom(at, std::min(at + 2, statement_.size()));
    }
    return std::nullopt;
  }

  using Range = std::pair<size_t, size_t>;

  std::optional<Report> TableItem(size_t begin, size_t end, Range table) {
    if (Is(begin, "EXCLUDE")) return NotSupported("EXCLUDE", "use UNIQUE");
    if (Is(begin, "LIKE")) return NotSupported("LIKE", "use CREATE TABLE ... AS SELECT");
    for (const char* word : {"PRIMARY", "UNIQUE", "CHECK", "FOREIGN", "CONSTRAINT"}) {
      if (Is(begin, word)) return std::nullopt;
    }
    return TableColumn(begin, end, table);
  }

  std::optional<Report> TableColumn(size_t begin, size_t end, Range table) {
    const WrittenType type = TypeAt(statement_, begin + 1);
    if (auto refusal = CheckType(begin + 1, end)) return refusal;
    const bool serial = type.name.find("serial") != std::string::npos && FindPgType(type.name);
    const size_t identity = IdentityIn(begin, end);
    // SQLite takes no words after a type's parenthesis.
    const bool zoned = type.name.find(" time zone") != std::string::npos && type.arguments != 0;
    const PgType* const known = zoned ? FindPgType(type.name) : nullptr;
    if (known != nullptr) ReplaceType(begin + 1, type.end, std::string(known->name));
    if (type.name == "interval" && !type.array) ComparedByLength(type.end - 1);
    if (auto refusal = Defaults(begin, end, type.name == "date")) return refusal;
    if (auto refusal = LiteralDefault(begin, end, type)) return refusal;
    if (!serial && identity == end) {
      if (IsRowid(type, begin, end, table)) statement_.PutAfter(type.end - 1, kGivenId);
      return std::nullopt;
    }
    const PgType* const counted = type.array ? nullptr : FindPgType(type.name);
    if (counted == nullptr || LargestId(counted->oid) == 0) {
      return Report{.sqlstate = "22023",
                    .message = "identity column type must be smallint, integer, or bigint",
                    .hint = {}};
    }
    if (!IsPrimaryKey(begin, end, table)) return CountsElsewhere();
    if (!counts_) translation_.before.push_back(kMakeSequences);
    counts_ = true;
    const bool always = identity < end && Is(identity + 1, "ALWAYS");
    ReplaceType(begin + 1, type.end,
                "INTEGER" + DefaultOfIds(always ? Ids::kOnlyCounted : Ids::kCounted, counted->oid));
    if (identity < end) {
      size_t after = identity;
      while (!Is(after, "IDENTITY")) ++after;
      ++after;
      if (Opens(after) && !CountsFromOne(after, LargestId(counted->oid))) {
        return NotSupported("an identity with another start, increment or range",
                            "ids count up from 1: leave out the sequence's options");
      }
      if (Opens(after)) after = statement_.Matching(after) + 1;
      statement_.DropFrom(identity, after);
    }
    return std::nullopt;
  }

  // (START WITH 1 INCREMENT BY 1 MAXVALUE 2147483647 CACHE 20)
  bool CountsFromOne(size_t open, int64_t largest) const {
    for (size_t i = open + 1; i < statement_.Matching(open); ++i) {
      const Token& token = statement_[i];
      const bool usual = Is(i - 1, "MAXVALUE") ? token.text == std::to_string(largest)
                                               : token.text == "1" || Is(i - 1, "CACHE");
      if (token.Is("-") || (token.kind == TokenKind::kNumber && !usual)) return false;
    }
    return true;
  }

  static Report CountsElsewhere() {
    return NotSupported("a column that counts by itself and is not the PRIMARY KEY",
                        "SQLite counts in the rowid: make it the PRIMARY KEY, alone");
  }

  // SQLite counts in every INTEGER PRIMARY KEY.
  bool IsRowid(const WrittenType& type, size_t begin, size_t end, Range table) {
    const bool integer = type.name == "integer" && type.arguments == 0 && !type.array;
    for (size_t i = type.end; integer && i < end; ++i) {
      if (Is(i, "AUTOINCREMENT") || Is(i, "DEFAULT")) return false;
    }
    return integer && IsPrimaryKey(begin, end, table);
  }

  // Of any other name SQLite would make a column of numbers, or of texts.
  std::optional<Report> CheckType(size_t at, size_t end) const {
    constexpr std::array<std::string_view, 10> kNoType = {
        "CONSTRAINT", "PRIMARY", "NOT",        "NULL",      "UNIQUE",
        "CHECK",      "DEFAULT", "REFERENCES", "GENERATED", "COLLATE"};
    const auto is = [&](std::string_view word) { return Is(at, word); };
    if (at >= end || std::ranges::any_of(kNoType, is)) return std::nullopt;
    const std::string name = TypeAt(statement_, at).name;
    if (FindPgType(name) != nullptr || std::ranges::any_of(kSqliteTypes, is)) return std::nullopt;
    if (std::ranges::count(kOtherTypes, name) > 0) {
      return NotSupported(absl::StrCat("a column of type ", name), "use text, with a CHECK");
    }
    return Report{.sqlstate = "42704",
                  .message = absl::StrCat("type \"", name, "\" does not exist"),
                  .hint = "use text, with a CHECK"};
  }

  // Of a column of intervals: their texts are kept.
  void ComparedByLength(size_t type) { statement_.PutAfter(type, kByLength); }

  void ReplaceType(size_t begin, size_t end, std::string type) {
    statement_.DropFrom(begin, end);
    statement_.Replace(begin, std::move(type));
  }

  // Where GENERATED ... AS IDENTITY begins; `end`: nowhere.
  size_t IdentityIn(size_t begin, size_t end) const {
    for (size_t i = begin; i < end; ++i) {
      if (!Is(i, "GENERATED")) continue;
      size_t as = i + 1;
      while (as < end && !Is(as, "AS")) ++as;
      if (Is(as + 1, "IDENTITY")) return i;
      i = as;
    }
    return end;
  }

  bool IsPrimaryKey(size_t begin, size_t end, Range table) {
    for (size_t i = begin; i < end; ++i) {
      if (Is(i, "PRIMARY")) return true;
    }
    if (!key_.has_value()) key_ = KeyOf(table);
    return !key_->empty() && SameWord(*key_, Name(begin));
  }

  // The column that is the PRIMARY KEY (alone); empty if none is.
  std::string KeyOf(Range table) const {
    for (size_t i = table.first; i < table.second; ++i) {
      const bool alone = Is(i, "PRIMARY") && Opens(i + 2) && statement_.Matching(i + 2) == i + 4;
      if (alone) return Name(i + 3);
    }
    return "";
  }

  // As the column keeps what is put into it.
  std::optional<Report> LiteralDefault(size_t begin, size_t end, const WrittenType& written) {
    const std::string type = written.array ? "text" : written.name;
    const PgType* const known = FindPgType(type);
    // PostgreSQL reads more date formats than we do, so those are checked only when they are used.
    const bool checked = known != nullptr && known->category != 'D' && known->category != 'T';
    for (size_t i = begin; i + 1 < end; ++i) {
      const Token& literal = statement_[i + 1];
      const auto constant = ConstantDefault(statement_, i + 1);
      if (!Is(i, "DEFAULT") || !(constant || literal.text.starts_with('\''))) continue;
      const bool alone = i + 2 == end || statement_[i + 2].kind == TokenKind::kWord;
      if (checked && alone && !(type == "integer" && IsDefaultOfIds(literal.text))) {
        if (auto refusal = LiteralError(known->oid, Unquoted(literal.text))) return refusal;
      }
      translation_.needs_zone |=
          known != nullptr && TextNeedsZone(known->oid, Unquoted(literal.text));
      if (constant.has_value()) statement_.DropFrom(i + 2, TypeAt(statement_, i + 3).end);
      auto kept = KeptLiteral(TypeOfDeclared(type.c_str()), Unquoted(literal.text));
      if (!kept.has_value()) kept = constant;
      if (kept.has_value()) statement_.Replace(i + 1, *kept);
    }
    return std::nullopt;
  }

  size_t LastOfOperand(size_t i) const {
    const bool has_sign = statement_[i].Is("-") || statement_[i].Is("+");
    return EndFrom(statement_, has_sign ? i + 1 : i) - 1;
  }

  // SQLite wants parentheses around what is not a literal.
  std::optional<Report> Defaults(size_t begin, size_t end, bool date) {
    const auto computes = [&](size_t i) { return IsArithmetic(statement_, i); };
    for (size_t i = begin; i < end; ++i) {
      if (!Is(i, "DEFAULT")) continue;
      const size_t first = i + 1;
      if (Is(first, "NEXTVAL")) return NotSupported("nextval", "use an id SERIAL PRIMARY KEY");
      size_t last = LastOfOperand(first);
      while (last + 2 < end && computes(last + 1)) last = LastOfOperand(last + 2);
      if (last >= end) continue;
      const bool own = Opens(first) && statement_.Matching(first) == last;
      const bool literal = last == first || (last == first + 1 && computes(first)) ||
                           ConstantDefault(statement_, first).has_value();
      const bool time = Is(first, "LOCALTIMESTAMP") || Is(first, "CURRENT_TIMESTAMP");
      if (own || (literal && !time)) continue;
      statement_.PutAfter(i, date ? " (date(" : " (");  // now() is the day, then
      statement_.PutBefore(last + 1, date ? "))" : ")");
    }
    return std::nullopt;
  }

  std::optional<Report> CreateIndex(size_t at) {
    if (Is(at, "CONCURRENTLY")) statement_.Drop(at++);
    if (Is(at, "IF")) at += 3;
    const size_t name = at;
    const bool unnamed = Is(at, "ON");
    if (!unnamed) PassName(at);
    ++at;
    if (Is(at, "ONLY")) statement_.Drop(at++);
    const std::string table = Name(PassName(at));
    if (Is(at, "USING")) {
      if (!Is(at + 1, "BTREE") && !Is(at + 1, "HASH")) {
        return NotSupported(absl::StrCat("an index USING ", Name(at + 1)), "indexes are B-trees");
      }
      statement_.DropFrom(at, at + 2);
      at += 2;
    }
    if (!Opens(at)) return std::nullopt;
    if (unnamed) {
      statement_.PutBefore(name, absl::StrCat("\"", table, "_", Name(at + 1), "_idx\" "));
    }
    for (at = statement_.Matching(at) + 1; at < statement_.size() && !Is(at, "WHERE"); ++at) {
      const bool option = (Is(at, "INCLUDE") || Is(at, "WITH")) && Opens(at + 1);
      if (option) statement_.DropFrom(at, statement_.Matching(at + 1) + 1);
      if (Is(at, "TABLESPACE")) statement_.DropFrom(at, std::min(at + 2, statement_.size()));
    }
    return std::nullopt;
  }

  std::optional<Report> AlterTable() {
    size_t at = 2;
    if (Is(at, "ONLY")) statement_.Drop(at++);
    table_ = Name(PassName(at));
    if (Is(at, "RENAME") && Is(at + 1, "TO")) {
      translation_.before = {kMakeSequences, RenameSequence(table_, Name(at + 2))};
    }
    if (Is(at, "OWNER")) {
      translation_.nothing_to_do = true;
      return std::nullopt;
    }
    if (Is(at, "ALTER")) return NotSupported("ALTER COLUMN", "make a new table, and copy the rows");
    if (!Is(at, "ADD")) return std::nullopt;
    return AddToTable(at + 1);
  }

  std::optional<Report> AddToTable(size_t at) {
    const std::string& table = table_;
    std::string name;
    if (Is(at, "CONSTRAINT")) {
      name = Name(at + 1);
      at += 2;
    }
    if (Is(at, "FOREIGN")) return NotSupported("ADD FOREIGN KEY", kInCreateTable);
    if (Is(at, "CHECK")) return NotSupported("ADD CHECK", kInCreateTable);
    const bool primary = Is(at, "PRIMARY");
    const size_t columns = at + (primary ? 2 : 1);
    if (!(primary || Is(at, "UNIQUE")) || !Opens(columns)) {
      References(at);
      const size_t type = at + (Is(at, "COLUMN") ? 2 : 1);
      const WrittenType written = TypeAt(statement_, type);
      if (auto refusal = CheckType(type, statement_.size())) return refusal;
      if (written.name.find("serial") != std::string::npos) return CountsElsewhere();
      if (written.name == "interval" && !written.array) ComparedByLength(type);
      if (auto refusal = LiteralDefault(at, statement_.size(), written)) return refusal;
      return Defaults(at, statement_.size(), /*date=*/false);
    }
    if (name.empty()) {
      name = primary ? absl::StrCat(table, "_pkey")
                     : absl::StrCat(table, "_", Name(columns + 1), "_key");
    }
    if (primary) AskBefore("pg_before_key", QuotedText(table), KeyColumns(columns));
    statement_.DropFrom(0, columns);
    statement_.Replace(0, absl::StrCat("CREATE UNIQUE INDEX ", QuotedName(name), " ON ",
                                       QuotedName(table), " ", primary ? kAddedPrimaryKey : ""));
    return std::nullopt;
  }

  // The tokens of a and b in "(a, b)".
  std::vector<size_t> KeyColumns(size_t open) const {
    std::vector<size_t> names;
    for (size_t i = open; i < statement_.Matching(open); ++i) {
      if (i == open || statement_[i].Is(",")) names.push_back(i + 1);
    }
    return names;
  }

  // Several are empty when the last one's turn comes: pg_before_truncate.
  std::optional<Report> Truncate() {
    size_t at = 1;
    if (Is(at, "TABLE")) statement_.Drop(at++);
    const std::vector<size_t> tables = Several(at);
    AskBefore("pg_before_truncate", Is(at, "CASCADE") ? "1" : "0", tables);
    if (Is(at, "RESTART")) {
      translation_.before.emplace_back(kMakeSequences);
      for (const size_t table : tables) translation_.before.push_back(StartSequence(Name(table)));
    }
    statement_.Replace(0, "DELETE FROM");
    statement_.DropFrom(std::min(at, statement_.size()), statement_.size());
    return std::nullopt;
  }

  // "a, b, c": only the last stays in the statement. Their tokens; `at` goes behind them.
  std::vector<size_t> Several(size_t& at) {
    std::vector<size_t> names;
    for (;;) {
      if (Is(at, "ONLY")) statement_.Drop(at++);
      const size_t first = at;
      names.push_back(PassName(at));
      if (!statement_[at].Is(",")) return names;
      statement_.DropFrom(first, ++at);
    }
  }

  // A function of ours looks at the tables first, in the same transaction.
  void AskBefore(const char* function, const std::string& first, const std::vector<size_t>& names) {
    std::string call = absl::StrCat("select ", function, "(", first);
    for (const size_t name : names) absl::StrAppend(&call, ", ", QuotedText(Name(name)));
    translation_.before.push_back(call + ")");
  }

  // No version of a row is left behind that would have to be removed.
  void Vacuum() {
    size_t at = 1;
    bool analyzes = false;
    if (Opens(at)) {
      for (size_t i = at; i < statement_.Matching(at); ++i) analyzes = analyzes || Is(i, "ANALYZE");
      at = statement_.Matching(at) + 1;
    }
    while (Is(at, "FULL") || Is(at, "FREEZE") || Is(at, "VERBOSE") || Is(at, "ANALYZE")) {
      analyzes = analyzes || Is(at, "ANALYZE");
      ++at;
    }
    translation_.nothing_to_do = !analyzes;
    if (!analyzes) return;
    statement_.DropFrom(0, at);
    statement_.Replace(0, "ANALYZE");
  }

  std::optional<Report> Drop() {
    const size_t last = statement_.size() - 1;
    const bool cascade = Is(last, "CASCADE");
    if (cascade || Is(last, "RESTRICT")) statement_.Drop(last);
    if (Is(1, "INDEX") && Is(2, "CONCURRENTLY")) statement_.Drop(2);
    size_t at = 2;
    std::string drop = absl::StrCat("DROP ", std::string(statement_[1].text));
    if (Is(at, "IF")) {
      drop += " IF EXISTS";
      at += 2;
    }
    std::vector<size_t> names = Several(at);
    if (Is(1, "TABLE")) AskBefore("pg_before_drop", cascade ? "1" : "0", names);
    names.pop_back();
    for (const size_t name : names) {
      translation_.before.push_back(absl::StrCat(drop, " ", std::string(statement_[name].text)));
    }
    return std::nullopt;
  }

  EditedStatement& statement_;
  Translation& translation_;
  std::string table_;
  std::optional<std::string> key_;  // KeyOf the table, once it was asked for
  bool counts_ = false;             // a column of it
};

}  // namespace

// SQLite adds no column with a call as its default to a table that has rows.
std::optional<std::string> ConstantDefault(const EditedStatement& statement, size_t literal) {
  const bool defines = statement.IsWord(0, "CREATE") || statement.IsWord(0, "ALTER");
  const bool cast =
      literal > 0 && statement.IsWord(literal - 1, "DEFAULT") && statement[literal + 1].Is("::");
  const bool value =
      statement[literal].kind == TokenKind::kNumber || statement[literal].text.starts_with('\'');
  if (!defines || !cast || !value) return std::nullopt;
  const WrittenType written = TypeAt(statement, literal + 2);
  const PgType* const type = FindPgType(written.name);
  const bool constant = type != nullptr && type->cast.starts_with("pg_") && !written.array &&
                        written.arguments == 0 && !statement[written.end].Is("::") &&
                        !IsArithmetic(statement, written.end);
  const std::string text = Unquoted(statement[literal].text);
  if (!constant || !IsValueOf(type->oid, text)) return std::nullopt;
  const auto kept = KeptLiteral(type->oid, text);
  return kept.has_value() || type->oid == kBytea ? kept : QuotedText(text);
}

std::optional<Report> TranslateDefinition(EditedStatement& statement, Translation& translation) {
  return Definition(statement, translation).Translate();
}

}  // namespace hexad::compute::sql
