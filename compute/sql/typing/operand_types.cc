#include "compute/sql/typing/operand_types.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/operand_ranges.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/typing/definition_types.h"
#include "compute/sql/typing/division.h"
#include "compute/sql/typing/inserted_items.h"
#include "compute/sql/typing/json_making.h"
#include "compute/sql/typing/narrow_columns.h"
#include "compute/sql/typing/null_order.h"
#include "compute/sql/typing/number_operands.h"
#include "compute/sql/typing/number_sums.h"
#include "compute/sql/typing/one_type.h"
#include "compute/sql/typing/query_rules.h"
#include "compute/sql/typing/scalar_queries.h"
#include "compute/sql/typing/session_zone.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/typing/stored_values.h"
#include "compute/sql/typing/time_sums.h"
#include "compute/sql/typing/type_rules.h"
#include "compute/sql/typing/typed_operators.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/sql_state.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

// '5' is a 5 where a number is wanted.
std::optional<std::string> NumberLiteral(uint32_t type, const std::string& text) {
  const std::string number(absl::StripAsciiWhitespace(text));
  int64_t whole = 0;
  double decimal = 0;
  const bool fits = type == kNumeric || type == kFloat8
                        ? number.find_first_not_of("0123456789.eE+-") == std::string::npos &&
                              absl::SimpleAtod(number, &decimal)
                        : absl::SimpleAtoi(number, &whole);
  if (!fits) return std::nullopt;
  return number[0] == '-' ? absl::StrCat("(", number, ")") : number;  // "- -5" is no comment
}

}  // namespace

std::optional<std::string> KeptLiteral(uint32_t type, const std::string& text) {
  if (type == kBool || type == kBytea || type == kTime || type == kFloat8) {
    SqlValue value = SqlValue::Text(std::string_view(text));
    if (!Keep({type}, value).ok()) return std::nullopt;
    if (type != kFloat8 || std::isinf(value.real())) return value.Literal();
  }
  const PgType* const known = FindPgType(type);
  if (known != nullptr && known->category == 'N') return NumberLiteral(type, text);
  const auto kept = KeptText(type, text);
  if (!kept.has_value() || *kept == text) return std::nullopt;
  return QuotedText(*kept);
}

bool IsValueOf(uint32_t type, const std::string& text) {
  const PgType* const known = FindPgType(type);
  if (known == nullptr) return true;
  const bool integer = known->category == 'N' && type != kNumeric && type != kFloat8;
  return integer ? NumberLiteral(type, text).has_value() : CheckText({type}, text).ok();
}

std::optional<Report> LiteralError(uint32_t type, const std::string& text) {
  const absl::Status valid = CheckText({type}, text);
  if (valid.ok()) return std::nullopt;
  const PgType* const known = FindPgType(type);
  if (known != nullptr && known->category == 'D' && SameWord(text, "now")) return std::nullopt;
  return ReportOfValue(valid, kBadText);
}

namespace {

class Operands {
 public:
  Operands(SqlConnection& connection, std::string_view statement, std::vector<uint32_t>& types,
           std::vector<uint32_t>& columns, const NewColumns* new_columns)
      : connection_(connection),
        statement_(statement),
        new_columns_(new_columns),
        types_(connection, statement_, new_columns),
        times_(statement_, types_),
        operators_(statement_, types_),
        divisions_(statement_, types_),
        numbers_(statement_, types_),
        stored_(connection, statement_, types_),
        type_rules_(statement_, types_, [this](size_t at, uint32_t type) { Give(at, type); }),
        query_rules_(connection, statement_, types_),
        null_order_(connection, statement_, types_),
        scalar_queries_(statement_, types_, query_rules_),
        one_type_(statement_, types_, [this](size_t at, uint32_t type) { Give(at, type); }),
        parameters_(types),
        columns_(columns) {}

  // With calls around columns that are computed with otherwise than they are shown.
  std::optional<std::string> WithNarrowColumns(std::string_view sql) const {
    return NarrowColumns(connection_, statement_, types_).Rewrite(sql);
  }

  Fitted Fit() {
    if (auto refusal = type_rules_.RefusalOfTruths()) return Refused(*std::move(refusal));
    if (Is(0, "SELECT")) {
      if (auto refusal = query_rules_.RefusalOf(0)) return Refused(*std::move(refusal));
    }
    Inserted();
    for (size_t i = 1; i < statement_.size(); ++i) {
      FollowClause(i);
      const TokenKind kind = statement_[i].kind;
      if (kind == TokenKind::kParameter || kind == TokenKind::kString) Give(i, Beside(i));
      if (kind == TokenKind::kNumber) CheckLiteral(i, kFloat8);
      if (statement_[i].Is("(")) Listed(i);
      if (statement_[i].Is("(")) OfTimeSum(i);
      if (statement_[i].Is("(") && Is(i - 1, "UNNEST")) TypeElements(i);
      if (statement_[i].Is("(")) TypeJsonArguments(statement_, types_, i - 1);
      const bool assigns = keeps_ && statement_[i].Is("=");
      auto refusal = RefusalAt(i, assigns);
      if (refusal.has_value()) return Refused(*std::move(refusal));
      if (Is(i, "LIMIT") || Is(i, "OFFSET")) Limit(i);
      scalar_queries_.Translate(i);
      const bool times = IsArithmetic(statement_, i) && times_.Compute(i);
      const bool numeric = !times && numbers_.Compute(i);
      if (!times) divisions_.Translate(i, /*written=*/numeric);
      if (!times && !numeric && !keeps_) numbers_.Check(i);
      if (!keeps_) refusal = numbers_.CheckLiteral(i);
      if (refusal.has_value()) return Refused(*std::move(refusal));
      if (IsComparison(statement_, i)) times_.Compare(i, assigns);
      for (const char* name : {"SUM", "AVG", "MIN", "MAX"}) {
        if (Is(i, name)) times_.Aggregate(i);
      }
      numbers_.Aggregate(i);
      if (!Is(i, "BY") || !Is(i - 1, "ORDER")) continue;
      for (const StatementItem& item : types_.ItemsFrom(i + 1)) operators_.Sort(item.begin);
    }
    for (size_t i = 0; i < statement_.size(); ++i) {
      if (Is(i, "SELECT") || Is(i, "RETURNING")) FoldNames(i + 1);
      if (Is(i, "ORDER") && Is(i + 1, "BY")) null_order_.Place(i + 1);
    }
    if (bad_literal_.has_value()) return Refused(*bad_literal_);
    if (auto refusal = stored_.Fit()) return Refused(*std::move(refusal));
    return Finish();
  }

 private:
  static Fitted Refused(Report why) { return {.refusal = std::move(why)}; }

  // The checks that read the statement as SQLite will get it.
  Fitted Finish() {
    const bool guards = HasDoubtfulOperands(statement_, types_);
    if (types_.Exhausted()) {
      return Refused({.sqlstate = kTooLarge,
                      .message = "the statement is too complex to infer its types",
                      .hint = "split it into several statements"});
    }
    // A view computes nothing until it is read, and is checked then.
    const bool view = Is(0, "CREATE") && !Is(1, "TABLE") && !Is(2, "TABLE");
    const bool has_zone = connection_.facts().has_zone && !view;
    const bool rewritten = statement_.changed() || guards || upserts_;
    if (!rewritten && !has_zone) return {};
    std::string text = statement_.Text();
    if (has_zone && (stored_.needs_zone() || StatementNeedsZone(connection_, text, new_columns_))) {
      return Refused(ZoneRefusal());
    }
    if (!rewritten) return {};
    if (guards) text = WithNumberChecks(connection_, text, new_columns_);
    return {std::move(text), stored_.before(), std::nullopt};
  }

  // What PostgreSQL does not have; operators that it understands otherwise are changed.
  std::optional<Report> RefusalAt(size_t i, bool assigns) {
    auto refusal = operators_.Translate(i);
    if (!refusal.has_value() && !assigns) refusal = operators_.Compare(i);
    if (!refusal.has_value() && !assigns) refusal = type_rules_.RefusalAt(i);
    if (!refusal.has_value() && Is(i, "SELECT")) refusal = query_rules_.RefusalOf(i);
    if (!refusal.has_value()) refusal = one_type_.RefusalAt(i);
    return refusal;
  }

  // SQLite takes a negative one for none.
  void Limit(size_t word) {
    const size_t begin = word + 1;
    const Token& first = statement_[begin];
    const bool computed = first.kind == TokenKind::kParameter || first.Is("(") || first.Is("-");
    if (!computed || !EndsOperand(statement_, word - 1)) return;
    const size_t end = EndFrom(statement_, begin + (statement_[begin].Is("-") ? 1 : 0));
    statement_.PutAfter(word, Is(word, "LIMIT") ? " pg_limit(" : " pg_offset(");
    statement_.PutAfter(std::min(end, statement_.size()) - 1, ")");
  }

  // Is what stands here put into a column? Not in the queries that stand among such values.
  void FollowClause(size_t i) {
    const bool inserts = Is(0, "INSERT") || Is(0, "REPLACE");
    if (Is(i, "SET") || (inserts && Is(i, "VALUES"))) keeps_ = true;
    const bool tables = Is(i, "FROM") && !Is(i - 1, "DISTINCT");
    if (Is(i, "WHERE") || tables || Is(i, "RETURNING")) keeps_ = false;
    if (Is(i, "CONFLICT") && Is(i - 1, "ON")) {
      keeps_ = false;  // its target must read as the index does
      upserts_ = true;
    }
    if (statement_[i].Is("(") && Is(i + 1, "SELECT")) {
      around_.emplace_back(statement_.Matching(i), keeps_);
      keeps_ = false;
    }
    if (around_.empty() || around_.back().first != i) return;
    keeps_ = around_.back().second;
    around_.pop_back();
  }

  // What is not quoted has small letters: "AS totalCount" is called totalcount.
  void FoldNames(size_t i) {
    for (const StatementItem& item : types_.ItemsFrom(i)) {
      const bool shown = types_.QueryOf(i) == 0 && Is(item.begin, "pg_bpchar") &&
                         EndFrom(statement_, item.begin) == item.end;
      if (shown) statement_.Replace(item.begin, "pg_padded");
      const std::string_view name = statement_[item.alias].text;
      const bool folds = item.alias != 0 && statement_[item.alias].kind == TokenKind::kWord &&
                         std::ranges::any_of(name, absl::ascii_isupper);
      if (folds) statement_.Replace(item.alias, absl::AsciiStrToLower(std::string(name)));
    }
  }

  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  bool IsName(size_t i) const { return IsAnyName(statement_[i]) && !IsReserved(statement_, i); }

  void Give(size_t i, uint32_t type) {
    if (type == kUnspecified || type == kUnknown) return;
    const Token& token = statement_[i];
    if (token.kind == TokenKind::kString) return GiveLiteral(i, type);
    if (token.kind != TokenKind::kParameter) return;
    uint32_t number = 0;
    const bool known = absl::SimpleAtoi(std::string(token.text.substr(1)), &number) &&
                       number >= 1 && number <= parameters_.size();
    const bool is_text = type == kText || type == kVarchar;
    if (!known || is_text || parameters_[number - 1] != kUnspecified) return;
    parameters_[number - 1] = type;
    // A time that is compared with a date is not cut to one, but midnight is the day itself.
    columns_[number - 1] = type == kDate && !keeps_ ? uint32_t{kUnknown} : type;
  }

  // As in PostgreSQL, the statement fails even if no row would evaluate the literal.
  void CheckLiteral(size_t i, uint32_t type) {
    const std::string_view written = statement_[i].text;
    const bool exponent = statement_[i].kind == TokenKind::kNumber &&
                          written.find_first_of("eE") < written.find_first_of("xX");
    if (bad_literal_.has_value() || !(exponent || written.starts_with('\''))) return;
    bad_literal_ = LiteralError(type, Unquoted(written));
    CheckZone(type, Unquoted(written));
  }

  void CheckZone(uint32_t type, const std::string& literal) {
    if (connection_.facts().has_zone && TextNeedsZone(type, literal)) bad_literal_ = ZoneRefusal();
  }

  void GiveLiteral(size_t i, uint32_t type) {
    const std::string_view written = statement_[i].text;
    if (!written.starts_with('\'')) return;
    const std::string text = Unquoted(written);
    if (!CheckText({WidestOf(type)}, text).ok()) CheckLiteral(i, type);
    CheckZone(type, text);
    if (const auto kept = KeptLiteral(type, text); kept.has_value()) {
      statement_.Replace(i, *kept);
    } else if (!IsValueOf(type, text)) {  // 'now' or a table's name: cast at run time
      const std::string cast(FindPgType(type)->cast);
      statement_.Replace(i, absl::StrCat(cast, "(", std::string(written), ")"));
    }
  }

  uint32_t Before(size_t at) const { return Of(SumBefore(statement_, at)); }
  uint32_t From(size_t at) const { return Of(SumFrom(statement_, at)); }
  uint32_t Of(const TokenRange& operand) const {
    return types_.OfExpression(operand.begin, operand.end);
  }

  // "column = $1", "column + $1", "$1 = column", "BETWEEN $1 AND $2", "LIMIT $1".
  uint32_t Beside(size_t i) const {
    if (Is(i - 1, "LIMIT") || Is(i - 1, "OFFSET")) return kInt8;
    if (const uint32_t type = operators_.WantedBehind(i - 1); type != kUnspecified) return type;
    if (statement_[i - 1].Is("+")) {  // to a time an interval is added
      const uint32_t type = Before(i - 1);
      if (type == kDate) return kInt4;
      return type == kTimestamp || type == kTimestamptz ? uint32_t{kInterval} : type;
    }
    const bool scales = statement_[i - 1].Is("*") || statement_[i - 1].Is("/");
    if (scales && Before(i - 1) == kInterval) return kFloat8;
    if (IsComparison(statement_, i - 1) || IsArithmetic(statement_, i - 1) || Is(i - 1, "BETWEEN"))
      return Before(i - 1);
    if (i >= 4 && Is(i - 1, "AND") && Is(i - 3, "BETWEEN")) return Before(i - 3);
    if (Is(i - 1, "FROM") && Is(i - 2, "DISTINCT")) {
      return Before(Is(i - 3, "NOT") ? i - 4 : i - 3);
    }
    const bool computes = IsArithmetic(statement_, i + 1) && !statement_[i + 2].Is(">");
    if (!computes && !IsComparison(statement_, i + 1)) return OfTested(i);
    const uint32_t type = From(i + 2);
    const PgType* const known = FindPgType(type);
    const bool number = known != nullptr && known->category == 'N';
    return !computes || number ? type : uint32_t{kUnspecified};
  }

  // 'yes' IS TRUE, '1' BETWEEN a AND b, '1' IN (a, b)
  uint32_t OfTested(size_t i) const {
    const bool starts =
        statement_[i - 1].Is("(") || statement_[i - 1].Is(",") ||
        (IsReserved(statement_, i - 1) && !Is(i - 1, "LIKE") && !Is(i - 1, "ESCAPE"));
    if (!starts || statement_[i].kind != TokenKind::kString) return kUnspecified;
    const size_t at = i + (Is(i + 1, "NOT") || Is(i + 2, "NOT") ? 2 : 1);
    if (Is(i + 1, "IS") && (Is(at + 1, "TRUE") || Is(at + 1, "FALSE"))) return kBool;
    if (Is(at, "BETWEEN")) return From(at + 1);
    const bool list = Is(at, "IN") && !Is(at + 2, "SELECT") && !Is(at + 2, "WITH");
    return list ? CommonType(types_.ItemsFrom(at + 2)) : uint32_t{kUnspecified};
  }

  uint32_t CommonType(const std::vector<StatementItem>& items) const {
    uint32_t type = kUnknown;
    for (const StatementItem& item : items) {
      type = StatementTypes::Either(type, types_.OfSide(item.begin, item.end));
    }
    return type;
  }

  void GiveAll(const std::vector<StatementItem>& items, uint32_t type) {
    for (const StatementItem& item : items) {
      if (item.alone()) Give(item.begin, type);
    }
  }

  // Of a sum with a time that the words have told: see dialect_times.cc.
  void OfTimeSum(size_t open) {
    const bool adds = Is(open - 1, "pg_time_plus");
    const size_t end = statement_.Matching(open) + 1;
    if ((adds || Is(open - 1, "pg_time_minus")) && types_.OfExpression(open - 1, end) == kTime) {
      statement_.PutBefore(open - 1, "pg_time_of_day(");
      statement_.PutAfter(end - 1, ")");
    }
    if (!adds && !Is(open - 1, "pg_time_times") && !Is(open - 1, "pg_time_over")) return;
    const auto items = types_.ItemsFrom(open + 1);
    for (size_t i = 0; items.size() == 2 && i < 2; ++i) {
      if (!items[i].alone() || statement_[items[i].begin].kind != TokenKind::kParameter) continue;
      const StatementItem& other = items[1 - i];
      const bool day = adds && types_.OfExpression(other.begin, other.end) == kDate;
      Give(items[i].begin, !adds ? kFloat8 : (day ? kInt4 : kInterval));
    }
  }

  // "IN ($1, $2)", "coalesce($1, column)", "(a, b) < ($1, $2)", and a cast, "pg_int4($1)".
  void Listed(size_t open) {
    if (Is(open - 1, "IN")) {
      const uint32_t type = Before(open - 1);
      if (Is(open + 1, "SELECT")) return Unnested(open, type);
      return GiveAll(types_.ItemsFrom(open + 1), type);
    }
    if (IsComparison(statement_, open - 1) && open >= 2 && statement_[open - 2].Is(")")) {
      const auto left = types_.ItemsFrom(statement_.Matching(open - 2) + 1);
      const auto right = types_.ItemsFrom(open + 1);
      for (size_t i = 0; left.size() == right.size() && i < left.size(); ++i) {
        if (!right[i].alone()) continue;
        Give(right[i].begin, types_.OfExpression(left[i].begin, left[i].end));
      }
      return;
    }
    // pg_int4($1), CAST($1 AS type)
    const bool cast = statement_[open - 1].text.starts_with("pg_") &&
                      (statement_[open + 2].Is(")") || Is(open - 1, "pg_numeric"));
    const bool written = Is(open - 1, "CAST") && Is(open + 2, "AS");
    if ((cast || written) && statement_[open + 1].kind == TokenKind::kParameter) {
      return Give(open + 1, types_.OfExpression(open - 1, statement_.Matching(open) + 1));
    }
    if (statement_[open + 1].kind == TokenKind::kString && (cast || written)) {
      const uint32_t type = types_.OfExpression(open - 1, statement_.Matching(open) + 1);
      const PgType* const known = statement_[open + 2].Is(")") ? FindPgType(type) : nullptr;
      if (written ? IsArray(type) : known != nullptr && Is(open - 1, known->cast))
        CheckLiteral(open + 1, type);
    }
    Shared(open);
  }

  // Calls whose arguments are of one type; and data #> path, whose path is an array of texts.
  void Shared(size_t open) {
    constexpr std::array<std::string_view, 5> kShared = {"ifnull", "nullif", "pg_contains",
                                                         "pg_contained", "pg_overlaps"};
    const auto is = [&](std::string_view name) { return Is(open - 1, name); };
    if (is("pg_json_get_deep") || is("pg_json_text_deep") || is("jsonb_set") ||
        is("pg_json_without_deep")) {
      const auto items = types_.ItemsFrom(open + 1);
      if (items.size() > 1 && items[1].alone()) Give(items[1].begin, ArrayOf(kText));
      if (items.size() > 2 && items[2].alone()) Give(items[2].begin, kJsonb);
    }
    if (std::ranges::none_of(kShared, is)) return;
    auto items = types_.ItemsFrom(open + 1);
    const uint32_t type = CommonType(items);
    // SQLite's own gives values of either type: ifnull(age, 'n/a').
    std::erase_if(items, [&](const StatementItem& item) {
      const std::string_view text = statement_[item.begin].text;
      return is("ifnull") && text.starts_with('\'') && !IsValueOf(type, Unquoted(text));
    });
    GiveAll(items, type);
  }

  // "= ANY ($1)" as the dialect writes it: IN (SELECT value FROM unnest($1)).
  void Unnested(size_t open, uint32_t type) {
    size_t at = open + 5;
    if (!Is(open + 4, "UNNEST") || statement_.Matching(at) <= at + 1) return;
    // Of no array it is not known whether it has the value.
    statement_.Replace(at, "(pg_known_array(");
    statement_.Replace(statement_.Matching(at), "))");
    if (Is(at + 1, "CAST")) at += 2;  // ::int[]
    if (statement_[at + 1].kind == TokenKind::kParameter) Give(at + 1, ArrayOf(type));
    if (statement_[at + 2].Is(")")) CheckLiteral(at + 1, ArrayOf(WidestOf(type)));
  }

  // An array's text does not tell its elements' type, so unnest gets it as a second argument.
  void TypeElements(size_t open) {
    const size_t close = statement_.Matching(open);
    const uint32_t element = ElementOf(types_.OfExpression(open + 1, close));
    if (element == kUnspecified) return;
    const bool any = Is(open - 6, "IN") && Is(open - 4, "SELECT");  // Unnested has opened a call
    statement_.Replace(close, absl::StrCat(any ? "), " : ", ", WidestOf(element), ")"));
  }

  void Inserted() {
    const InsertedItems inserted = FindInsertedItems(connection_, statement_, types_);
    std::vector<uint32_t> columns;
    columns.reserve(inserted.declared.size());
    for (const std::string& declared : inserted.declared) {
      columns.push_back(declared.empty() ? uint32_t{kUnspecified} : TypeInExpressions(declared));
    }
    keeps_ = true;
    for (const auto& items : inserted.lists) Filled(items, columns);
    keeps_ = false;
  }
  void Filled(const std::vector<StatementItem>& items, const std::vector<uint32_t>& columns) {
    for (size_t i = 0; i < std::min(items.size(), columns.size()); ++i) {
      if (items[i].alone()) {
        Give(items[i].begin, columns[i]);
      } else {
        times_.Store({items[i].begin, items[i].end}, columns[i]);
      }
    }
  }

  SqlConnection& connection_;
  EditedStatement statement_;
  const NewColumns* const new_columns_;
  const StatementTypes types_;
  TimeSums times_;
  TypedOperators operators_;
  Divisions divisions_;
  NumberSums numbers_;
  StoredValues stored_;
  const TypeRules type_rules_;
  const QueryRules query_rules_;
  NullOrder null_order_;
  ScalarQueries scalar_queries_;
  const OneType one_type_;
  std::vector<uint32_t>& parameters_;
  std::vector<uint32_t>& columns_;
  std::optional<Report> bad_literal_;  // the first one
  bool keeps_ = false;
  bool upserts_ = false;
  std::vector<std::pair<size_t, bool>> around_;  // what follows where a query ends
};

// CREATE VIEW, and CREATE TABLE ... AS: their queries are looked at as others are.
bool CreatesFromQuery(std::string_view statement) {
  const std::string tag = WordsOf(statement).tag;
  if (tag == "CREATE VIEW") return true;
  if (tag != "CREATE TABLE") return false;
  Tokens tokens(statement);
  for (auto token = tokens.Next(); token.has_value() && !token->Is("("); token = tokens.Next()) {
    if (token->kind == TokenKind::kWord && SameWord(token->text, "AS")) return true;
  }
  return false;
}

// A look that costs next to nothing, for the statements that have nothing to fit: signs that compute
// or compare, literals, clauses with rules, and names whose capitals become small.
bool MayHaveWork(std::string_view statement) {
  if (statement.find_first_of("'/%+-*(|<>=") != std::string_view::npos) return true;
  constexpr std::array<std::string_view, 9> kClauses = {
      "ORDER", "GROUP", "DISTINCT", "WHERE", "UNION", "CASE", "AND", "NOT", "LIMIT"};
  bool capitals = false;
  bool names = false;
  for (size_t i = 0; i < statement.size(); ++i) {
    const size_t begin = i;
    bool small = false;
    bool capital = false;
    for (; i < statement.size() && absl::ascii_isalpha(static_cast<unsigned char>(statement[i]));
         ++i) {
      (absl::ascii_isupper(static_cast<unsigned char>(statement[i])) ? capital : small) = true;
    }
    const std::string_view word = statement.substr(begin, i - begin);
    const auto is = [&](std::string_view clause) { return SameWord(clause, word); };
    if ((small && capital) || std::ranges::any_of(kClauses, is)) return true;
    capitals = capitals || capital;
    names = names || SameWord(word, "AS");
  }
  return capitals && names;
}

Fitted FitStatement(SqlConnection& connection, std::string_view statement,
                    std::vector<uint32_t>& types, std::vector<uint32_t>& columns,
                    const NewColumns* new_columns) {
  Operands operands(connection, statement, types, columns, new_columns);
  auto text = operands.WithNarrowColumns(statement);
  if (!text.has_value()) return operands.Fit();
  Fitted fitted = Operands(connection, *text, types, columns, new_columns).Fit();
  if (!fitted.text.has_value() && !fitted.refusal.has_value()) fitted.text = *std::move(text);
  return fitted;
}

}  // namespace

Fitted FitQuery(SqlConnection& connection, std::string_view query, const NewColumns& new_columns) {
  std::vector<uint32_t> none;
  return FitStatement(connection, query, none, none, &new_columns);
}

Fitted FitOperands(SqlConnection& connection, std::string_view statement,
                   std::vector<uint32_t>& types, std::vector<uint32_t>& columns) {
  columns.assign(types.size(), kUnspecified);
  const auto token = Tokens(statement).Next();
  const std::string_view first = token.has_value() ? token->text : "";
  if (SameWord(first, "CREATE") || SameWord(first, "ALTER")) {
    if (!CreatesFromQuery(statement)) return FitDefinition(connection, statement);
    Fitted fitted = FitStatement(connection, statement, types, columns, nullptr);
    if (fitted.refusal.has_value() || WordsOf(statement).tag != "CREATE TABLE") return fitted;
    return FitTableFromQuery(connection, fitted.text.value_or(std::string(statement)));
  }
  const bool stores = SameWord(first, "INSERT") || SameWord(first, "UPDATE");
  const bool has_zone = connection.facts().has_zone;
  if (types.empty() && !stores && !has_zone && !MayHaveWork(statement)) return {};
  for (const char* word : {"SELECT", "INSERT", "REPLACE", "UPDATE", "DELETE", "WITH", "VALUES"}) {
    if (SameWord(first, word)) return FitStatement(connection, statement, types, columns, nullptr);
  }
  return {};
}

}  // namespace hexad::compute::sql
