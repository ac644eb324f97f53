// StatementTypes: what names stand for. A query sees the columns of what it selects from, and those
// of the queries around it.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/language/dialect_passes.h"
#include "compute/sql/language/statement_words.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/typing/table_columns.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

constexpr size_t kMostSources = 64;
constexpr size_t kAsking = 50;  // SQLite is asked, which may take a statement
// How many tokens inference may look at: so many, and so many more for each one of the statement.
constexpr size_t kBaseBudget = 2'000'000;
constexpr size_t kBudgetPerToken = 20;

std::string Lower(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }

bool BeginsQuery(const EditedStatement& statement, size_t i) {
  return statement[i].Is("(") &&
         (statement.IsWord(i + 1, "SELECT") || statement.IsWord(i + 1, "WITH") ||
          statement.IsWord(i + 1, "VALUES"));
}

// Tables follow. "DO UPDATE SET" and "IS DISTINCT FROM" name none.
bool Introduces(const EditedStatement& statement, size_t i) {
  if (statement.IsWord(i, "FROM")) return !statement.IsWord(i - 1, "DISTINCT");
  if (statement.IsWord(i, "UPDATE")) return !statement.IsWord(i - 1, "DO");
  return statement.IsWord(i, "JOIN") || statement.IsWord(i, "INTO");
}

}  // namespace

std::optional<std::string> NewColumns::DeclaredType(SqlConnection& connection,
                                                    const std::string& of,
                                                    const std::string& column) const {
  const auto found = SameWord(of, table) ? declared.find(Lower(column)) : declared.end();
  return found != declared.end() ? found->second : connection.DeclaredType(of, column);
}

StatementTypes::StatementTypes(SqlConnection& connection, const EditedStatement& statement,
                               const NewColumns* new_columns)
    : connection_(connection),
      statement_(statement),
      new_columns_(new_columns),
      budget_(kBaseBudget + kBudgetPerToken * statement.size()) {
  FindQueries();
  for (size_t i = 0; i < statement_.size(); ++i) {
    if (Introduces(statement_, i)) AddSources(i + 1, query_of_[i]);
  }
}

void StatementTypes::FindQueries() {
  queries_.push_back(Query{0, 0, statement_.size()});
  query_of_.reserve(statement_.size());
  size_t query = 0;
  for (size_t i = 0; i < statement_.size(); ++i) {
    while (i > queries_[query].end) query = queries_[query].around;
    query_of_.push_back(query);
    if (!BeginsQuery(statement_, i)) continue;
    queries_.push_back(Query{query, i + 1, std::max(i, statement_.Matching(i))});
    query = queries_.size() - 1;
    NameQuery(i, query);
  }
}

// WITH name (columns) AS NOT MATERIALIZED (SELECT ...
void StatementTypes::NameQuery(size_t open, size_t query) {
  size_t as = open - 1;
  while (IsOneOf(as, {"MATERIALIZED", "NOT"})) --as;
  if (!Is(as, "AS")) return;
  Named named{query, {}};
  size_t name = as - 1;
  if (statement_[name].Is(")")) {
    name = statement_.Matching(name);
    named.columns = NamesIn(name);
    --name;
  }
  if (IsAnyName(statement_[name])) named_[Lower(Unquoted(statement_[name].text))] = named;
}

std::vector<std::string> StatementTypes::NamesIn(size_t open) const {
  std::vector<std::string> names;
  for (size_t i = open + 1; i < statement_.Matching(open); ++i) {
    if (IsAnyName(statement_[i])) names.push_back(Unquoted(statement_[i].text));
  }
  return names;
}

// What follows JOIN may have no row where the left side has one, and the other way round.
bool StatementTypes::MayMiss(size_t join, size_t query) {
  const size_t kind = join >= 2 && Is(join - 1, "OUTER") ? join - 2 : join - 1;
  if (!Is(join, "JOIN") || join == 0) return false;
  const bool full = Is(kind, "FULL");
  for (Source& before : sources_) {
    if (before.query == query && (full || Is(kind, "RIGHT"))) before.may_miss = true;
  }
  return full || Is(kind, "LEFT");
}

// "JOIN b ON a.id = b.id, c": a comma may follow, unless another JOIN or a clause does.
size_t StatementTypes::EndOfJoinCondition(size_t at) const {
  if (!IsOneOf(at, {"ON", "USING"})) return at;
  while (at < statement_.size() && !statement_[at].Is(",") && !statement_[at].Is(")") &&
         !IsOneOf(at, {"JOIN", "WHERE", "GROUP", "ORDER", "HAVING", "WINDOW", "LIMIT", "UNION",
                       "EXCEPT", "INTERSECT", "RETURNING", "CONFLICT"})) {
    at = Next(at);
  }
  return at;
}

// "a, b AS c, (SELECT ...) d (x, y)"
void StatementTypes::AddSources(size_t at, size_t query) {
  const bool filled = Is(at - 1, "INTO");  // what opens behind its name are columns
  const bool may_miss = MayMiss(at - 1, query);
  for (;; ++at) {
    Source source{query, "", "", std::nullopt, {}, may_miss};
    for (; statement_[at].Is("(") && !BeginsQuery(statement_, at); ++at) {
      queries_[query].knows_all = false;  // (a JOIN b): an alias or more tables may follow
    }
    const bool call = statement_[at + 1].Is("(") && !filled;
    if (sources_.size() == kMostSources) {
      queries_[query].knows_all = false;
      return;
    }
    if (BeginsQuery(statement_, at)) {
      source.of = query_of_[at + 1];
      at = Next(at);
    } else if (call && IsOneOf(at, {"UNNEST", "GENERATE_SERIES"})) {
      source.columns = {"value", "ordinality"};
      source.function = at;
      at = Next(at + 1);
    } else if (call && IsJsonTable(statement_[at].text)) {
      source.table = std::string(statement_[at].text);
      at = Next(at + 1);
    } else if (!IsAnyName(statement_[at]) || call) {
      queries_[query].knows_all = false;
      return;
    } else {
      if (statement_[at + 1].Is(".")) at += 2;
      source.table = Unquoted(statement_[at].text);
      const auto named = named_.find(Lower(source.table));
      if (named != named_.end()) {
        source.of = named->second.query;
        source.columns = named->second.columns;
      }
      ++at;
    }
    if (Is(at, "AS")) ++at;
    if (IsAnyName(statement_[at]) && !IsReserved(statement_, at)) {
      source.alias = Unquoted(statement_[at++].text);
      if (source.of.has_value() && statement_[at].Is("(")) {
        source.columns = NamesIn(at);
        at = Next(at);
      }
    }
    sources_.push_back(std::move(source));
    if (filled) {  // ON CONFLICT DO UPDATE SET a = excluded.a
      sources_.push_back(sources_.back());
      sources_.back().alias = "excluded";
    }
    at = EndOfJoinCondition(at);
    if (!statement_[at].Is(",")) return;
  }
}

uint32_t StatementTypes::OfName(size_t i) const {
  if (i >= query_of_.size()) return kUnspecified;
  const std::string column = Unquoted(statement_[i].text);
  const bool qualified = i >= 2 && statement_[i - 1].Is(".");
  const std::string of = qualified ? Unquoted(statement_[i - 2].text) : "";
  for (size_t query = query_of_[i];; query = queries_[query].around) {
    const auto type = InQuery(query, column, of);
    if (type.has_value()) return *type;  // SQLite has refused an ambiguous name
    if (query == 0 || (!qualified && !queries_[query].knows_all)) return kUnspecified;
  }
}

ColumnOrigin StatementTypes::OriginOf(size_t i) const {
  const std::string column = Unquoted(statement_[i].text);
  const bool qualified = i >= 2 && statement_[i - 1].Is(".");
  const std::string of = qualified ? Unquoted(statement_[i - 2].text) : "";
  for (size_t query = QueryOf(i);; query = queries_[query].around) {
    if (IsTooMuch(1)) return {};
    for (size_t at = 0; at < sources_.size(); ++at) {
      const Source& source = sources_[at];
      const std::string& called = source.alias.empty() ? source.table : source.alias;
      if (source.query != query || (qualified && !SameWord(called, of))) continue;
      if (!InSource(source, column).has_value()) continue;
      const bool table = !source.of.has_value() && source.columns.empty();
      return {ColumnOrigin::kThere, query, at, table ? source.table : "",
              source.may_miss || !queries_[query].knows_all};
    }
    if (!queries_[query].knows_all) return {};
    if (query == 0) return {.found = ColumnOrigin::kNowhere};
  }
}

std::string StatementTypes::DeclaredOf(size_t i) const {
  const ColumnOrigin origin = OriginOf(i);
  if (origin.found != ColumnOrigin::kThere) return "";
  return DeclaredIn(sources_[origin.source], Unquoted(statement_[i].text));
}

std::string StatementTypes::DeclaredIn(const Source& source, const std::string& column) const {
  if (IsTooMuch(1)) return "";
  const Deeper deeper(depth_);
  if (!source.of.has_value()) {
    if (!source.columns.empty()) return "";
    return Declared(source.table, column).value_or("");
  }
  const auto& selects = SelectsOf(*source.of);
  for (size_t i = 0; !selects.empty() && i < selects.front().size(); ++i) {
    const StatementItem& item = selects.front()[i];
    const bool all = statement_[item.end - 1].Is("*") && source.columns.empty();
    for (size_t at = 0; all && at < sources_.size(); ++at) {
      const bool has = sources_[at].query == *source.of && InSource(sources_[at], column);
      if (has) return DeclaredIn(sources_[at], column);
    }
    const std::string& name = i < source.columns.size() ? source.columns[i] : item.name;
    if (!SameWord(name, column)) continue;
    const bool plain =
        item.alone() || (item.end == item.begin + 3 && statement_[item.begin + 1].Is("."));
    return plain && IsAnyName(statement_[item.end - 1]) ? DeclaredOf(item.end - 1) : "";
  }
  return "";
}

// Nothing: it selects from nothing with such a column.
std::optional<uint32_t> StatementTypes::InQuery(size_t query, const std::string& column,
                                                const std::string& of) const {
  if (IsTooMuch(1)) return kUnspecified;
  const Deeper deeper(depth_);
  std::optional<uint32_t> type;
  for (const Source& source : sources_) {
    if (source.query != query) continue;
    if (!of.empty() && !SameWord(source.alias, of) && !SameWord(source.table, of)) continue;
    const auto here = InSource(source, column);
    if (!here.has_value()) continue;
    if (type.has_value() && *type != *here) return kUnspecified;
    type = here;
  }
  return type;
}

std::optional<uint32_t> StatementTypes::InTable(const std::string& table,
                                                const std::string& column) const {
  const auto [known, is_new] = declared_.try_emplace(std::pair(table, column));
  if (!is_new) return known->second;
  if (IsTooMuch(kAsking)) return known->second = kUnspecified;
  const auto declared = Declared(table, column);
  if (!declared.has_value()) return std::nullopt;
  return known->second = declared->empty() ? InView(table, column) : TypeInExpressions(*declared);
}

std::optional<std::string> StatementTypes::Declared(const std::string& table,
                                                    const std::string& column) const {
  return new_columns_ == nullptr ? connection_.DeclaredType(table, column)
                                 : new_columns_->DeclaredType(connection_, table, column);
}

uint32_t StatementTypes::InView(const std::string& view, const std::string& column) const {
  const auto [known, is_new] = views_.try_emplace(view);
  if (is_new) known->second = ColumnsOfView(view);
  for (const NamedType& one : known->second) {
    if (SameWord(one.name, column)) return one.type;
  }
  return kUnspecified;
}

// SQLite has no type for a computed column, so this reads the view's query, on the same budget.
std::vector<NamedType> StatementTypes::ColumnsOfView(const std::string& view) const {
  const auto definition = connection_.ViewDefinition(view);
  if (!definition.has_value()) return {};
  const EditedStatement query(*definition);
  if (IsTooMuch(query.size())) return {};
  std::vector<std::string> names;
  for (TableColumn& one : AllColumns(connection_, view)) names.push_back(std::move(one.name));
  StatementTypes types(connection_, query);
  types.depth_ = depth_ + 1;
  types.looked_at_ = looked_at_;
  types.budget_ = budget_;
  std::vector<NamedType> columns;
  columns.reserve(names.size());
  for (size_t i = 0; i < names.size(); ++i) columns.push_back({names[i], types.OfResult(names, i)});
  looked_at_ = types.looked_at_;
  return columns;
}

std::optional<uint32_t> StatementTypes::InSource(const Source& source,
                                                 const std::string& column) const {
  const auto is = [&](const std::string& name) { return SameWord(name, column); };
  if (source.function != 0) {
    if (is("value")) return OfSetFunction(source.function);
    return is("ordinality") ? std::optional<uint32_t>(kInt8) : std::nullopt;
  }
  if (!source.of.has_value()) return InTable(source.table, column);
  const auto& selects = SelectsOf(*source.of);
  if (selects.empty()) return kUnspecified;
  for (size_t i = 0; i < selects.front().size(); ++i) {
    const StatementItem& item = selects.front()[i];
    const bool all = statement_[item.end - 1].Is("*") && source.columns.empty();
    if (all) {
      const auto type = InQuery(*source.of, column, "");
      if (type.has_value()) return type;
    }
    const bool called = i < source.columns.size();
    if (SameWord(called ? source.columns[i] : item.name, column)) return OfColumn(*source.of, i);
  }
  return std::nullopt;
}

std::vector<NamedType> StatementTypes::RowOf(size_t i) const {
  const std::string table = Unquoted(statement_[i].text);
  for (size_t query = i < query_of_.size() ? query_of_[i] : 0;; query = queries_[query].around) {
    if (InQuery(query, table, "").has_value()) return {};
    for (const Source& source : sources_) {
      const std::string& name = source.alias.empty() ? source.table : source.alias;
      if (source.query != query || !SameWord(name, table)) continue;
      std::vector<NamedType> row;
      for (const std::string& column : ColumnsOf(source)) {
        if (IsTooMuch(1)) return {};
        row.push_back({column, InSource(source, column).value_or(kUnspecified)});
      }
      return row;
    }
    if (query == 0) return {};
  }
}

// None: one of them has no name that SQLite would know.
std::vector<std::string> StatementTypes::ColumnsOf(const Source& source) const {
  if (!source.columns.empty()) return source.columns;
  std::vector<std::string> names;
  if (!source.of.has_value()) {
    if (IsTooMuch(kAsking)) return {};
    for (const TableColumn& column : AllColumns(connection_, source.table)) {
      names.push_back(column.name);
    }
    return names;
  }
  const auto& selects = SelectsOf(*source.of);
  if (selects.empty() || IsTooMuch(1)) return {};
  const Deeper deeper(depth_);
  for (const StatementItem& item : selects.front()) {
    const bool all = statement_[item.end - 1].Is("*");
    const bool column = item.alone() || statement_[item.end - 2].Is(".");
    if (!all && (item.name.empty() || (item.alias == 0 && !column))) return {};
    if (!all) names.push_back(item.name);
    const std::string of = all && !item.alone() ? Unquoted(statement_[item.begin].text) : "";
    for (size_t i = 0; all && i < sources_.size(); ++i) {
      const Source& from = sources_[i];
      const bool meant = of.empty() || SameWord(from.alias, of) || SameWord(from.table, of);
      if (from.query != *source.of || !meant) continue;
      const std::vector<std::string> its = ColumnsOf(from);
      if (its.empty() || IsTooMuch(its.size())) return {};
      names.insert(names.end(), its.begin(), its.end());
    }
  }
  return names;
}

// Each SELECT's list, for those that UNION, EXCEPT or INTERSECT join; each row of a subquery's
// VALUES.
const std::vector<std::vector<StatementItem>>& StatementTypes::SelectsOf(size_t query) const {
  const auto [known, is_new] = selects_.try_emplace(query);
  if (!is_new) return known->second;
  std::vector<std::vector<StatementItem>>& selects = known->second;
  const Query& of = queries_[query];
  for (size_t i = of.begin; i < of.end; i = Next(i)) {
    if (Is(i, "RETURNING")) selects.assign(1, ItemsFrom(i + 1));
    for (bool row = query != 0 && Is(i, "VALUES"); row; row = statement_[i + 1].Is(",")) {
      const size_t open = i + (Is(i, "VALUES") ? 1 : 2);
      size_t column = 0;
      for (StatementItem& item : selects.emplace_back(ItemsFrom(open + 1))) {
        item.name = absl::StrCat("column", ++column);
      }
      i = std::max(open, statement_.Matching(open));
    }
    if (!Is(i, "SELECT")) continue;
    selects.push_back(ItemsFrom(IsOneOf(i + 1, {"DISTINCT", "ALL"}) ? i + 2 : i + 1));
  }
  return selects;
}

uint32_t StatementTypes::OfColumn(size_t query, size_t column) const {
  const auto [known, is_new] = known_.emplace(std::pair(query, column), uint32_t{kUnknown});
  if (!is_new) return known->second;
  uint32_t type = kUnknown;
  for (const auto& items : SelectsOf(query)) {
    if (column >= items.size()) return kUnspecified;
    type = Either(type, OfExpression(items[column].begin, items[column].end));
  }
  return known_[std::pair(query, column)] = type;
}

// By its position. Where "*" hides that, by its name, if no other result has it.
uint32_t StatementTypes::OfResult(const std::vector<std::string>& names, size_t i) const {
  const auto& selects = SelectsOf(0);
  if (selects.empty()) return kUnspecified;
  const auto is_all = [&](const StatementItem& item) { return statement_[item.end - 1].Is("*"); };
  const auto is_same = [&](const std::string& name) { return SameWord(name, names[i]); };
  uint32_t type = kUnspecified;
  if (std::ranges::none_of(selects.front(), is_all)) {
    if (selects.front().size() == names.size()) type = OfColumn(0, i);
  } else if (selects.size() == 1 && std::ranges::count_if(names, is_same) == 1) {
    type = InSource(Source{0, "", "", size_t{0}, {}}, names[i]).value_or(kUnspecified);
  }
  return type == kUnknown ? uint32_t{kUnspecified} : type;
}

std::vector<std::string> StatementTypes::Tables() const {
  std::vector<std::string> tables;
  for (const Source& source : sources_) {
    if (!source.of.has_value() && !source.table.empty()) tables.push_back(source.table);
  }
  return tables;
}

}  // namespace hexad::compute::sql
