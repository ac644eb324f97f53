// Of what types a statement's names and expressions are, read off its words and off the schema that
// SQLite remembers. PostgreSQL knows this of every expression, and drivers encode and decode by it;
// SQLite knows it of columns only, and of a value once it is there.
//
// kUnspecified: it cannot be told. kUnknown: of any type, as NULL and parameters are.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/language/edited_statement.h"
#include "compute/sql/language/operand_ranges.h"

namespace hexad::compute::sql {

// Columns that a CREATE TABLE or ADD COLUMN declares, which the schema does not have yet.
struct NewColumns {
  std::string table = {};
  std::map<std::string, std::string> declared = {};  // types by column, whose name is in lower case

  // As SqlConnection::DeclaredType, with these columns added.
  std::optional<std::string> DeclaredType(SqlConnection& connection, const std::string& of,
                                          const std::string& column) const;
};

// An expression in a list: tokens [begin, end), without its alias.
struct StatementItem {
  size_t begin;
  size_t end;
  std::string name;  // its alias, or the column's own name
  size_t alias = 0;  // the token; 0: it has none
  bool alone() const { return end == begin + 1; }
};

struct NamedType {
  std::string name;
  uint32_t type;
};

// What the name of a column stands for.
struct ColumnOrigin {
  enum Found : uint8_t { kNowhere, kThere, kUntold };
  Found found = kUntold;
  size_t query = 0;        // that selects from what has it; the first one: the statement itself
  size_t source = 0;       // which of those: one number, one table
  std::string table = {};  // its name; empty: it is a query
  bool may_miss = false;   // an outer join may have no row of it
};

class StatementTypes {
 public:
  // All outlive it; the statement's edits do not matter.
  StatementTypes(SqlConnection& connection, const EditedStatement& statement,
                 const NewColumns* new_columns = nullptr);

  uint32_t OfExpression(size_t begin, size_t end) const;
  // Of one side of an operator: a literal alone is of whatever type the other side wants.
  uint32_t OfSide(size_t begin, size_t end) const;
  // Of the column whose name is token i, perhaps behind "table.".
  uint32_t OfName(size_t i) const;
  ColumnOrigin OriginOf(size_t i) const;
  // As what that column was declared: "VARCHAR(20)", also behind queries and views that give it as it
  // is. Empty: it has no type, or that cannot be told.
  std::string DeclaredOf(size_t i) const;
  // The query that token i stands in, as an origin has it.
  size_t QueryOf(size_t i) const { return i < query_of_.size() ? query_of_[i] : 0; }
  // What the query around token i gives: of each SELECT, if UNION or the like joins several.
  const std::vector<std::vector<StatementItem>>& SelectsAround(size_t i) const {
    return SelectsOf(QueryOf(i));
  }
  // The columns of the table that token i names, perhaps as a literal. None: it names a column, or
  // they cannot be told.
  std::vector<NamedType> RowOf(size_t i) const;
  // Of what the statement gives in column i. `names`: of all its results, as SQLite has them.
  uint32_t OfResult(const std::vector<std::string>& names, size_t i) const;
  // The tables and views that it names.
  std::vector<std::string> Tables() const;
  // Inference has used up its budget, so kUnspecified may have hidden a type.
  bool Exhausted() const { return looked_at_ > budget_; }

  // The list that begins at token i.
  std::vector<StatementItem> ItemsFrom(size_t i) const;

  // Of "a sign b", where one is a time or an interval; kUnspecified: none is.
  static uint32_t OfTimes(uint32_t a, uint32_t b, char sign);
  // Of a value that may be the one or the other.
  static uint32_t Either(uint32_t a, uint32_t b);

 private:
  // What SELECTs gives, of which some may be joined by UNION. The first is the statement itself.
  struct Query {
    size_t around;  // the query that it stands in; its own place for the first
    size_t begin;
    size_t end;
    bool knows_all = true;  // that it selects from
  };
  // A table, a view, or a query with a name.
  struct Source {
    size_t query;  // that selects from it
    std::string table;
    std::string alias;
    std::optional<size_t> of;          // queries_: its rows
    std::vector<std::string> columns;  // what the alias calls them
    bool may_miss = false;             // of an outer join
    size_t function = 0;               // the token of unnest or generate_series; 0: it is neither
  };
  struct Named {
    size_t query;
    std::vector<std::string> columns;
  };
  struct Deeper {
    explicit Deeper(int& depth) : depth(depth) { ++depth; }
    ~Deeper() { --depth; }
    Deeper(const Deeper&) = delete;
    Deeper& operator=(const Deeper&) = delete;
    int& depth;
  };
  struct Operators {
    bool truth = false;
    bool bits = false;
    bool json = false;
    size_t joins = 0;  // the first ||
    std::vector<size_t> sums;
  };

  bool Is(size_t i, std::string_view word) const { return statement_.IsWord(i, word); }
  bool IsOneOf(size_t i, std::initializer_list<std::string_view> words) const;
  size_t Next(size_t i) const;  // behind what opens there

  // statement_names.cc
  void FindQueries();
  void NameQuery(size_t open, size_t query);
  void AddSources(size_t at, size_t query);
  size_t EndOfJoinCondition(size_t at) const;
  bool MayMiss(size_t join, size_t query);
  std::vector<std::string> NamesIn(size_t open) const;
  const std::vector<std::vector<StatementItem>>& SelectsOf(size_t query) const;
  std::optional<uint32_t> InTable(const std::string& table, const std::string& column) const;
  std::optional<std::string> Declared(const std::string& table, const std::string& column) const;
  uint32_t InView(const std::string& view, const std::string& column) const;
  std::vector<NamedType> ColumnsOfView(const std::string& view) const;
  uint32_t OfSetFunction(size_t name) const;
  std::optional<uint32_t> InSource(const Source& source, const std::string& column) const;
  std::optional<uint32_t> InQuery(size_t query, const std::string& column,
                                  const std::string& of) const;
  std::string DeclaredIn(const Source& source, const std::string& column) const;
  uint32_t OfColumn(size_t query, size_t column) const;
  std::vector<std::string> ColumnsOf(const Source& source) const;

  // statement_types.cc
  size_t EndOfItem(size_t i) const;
  Operators OperatorsIn(size_t begin, size_t end) const;
  bool IsTruth(size_t i) const;
  uint32_t OfOperand(size_t begin, size_t end) const;
  uint32_t OfToken(size_t i) const;
  uint32_t OfAny(const std::vector<TokenRange>& values) const;
  std::vector<TokenRange> ArgumentsOf(size_t name) const;
  uint32_t OfCase(size_t i, size_t end) const;
  uint32_t OfCall(size_t name) const;
  uint32_t OfFirstArgument(size_t name) const;

  SqlConnection& connection_;
  const EditedStatement& statement_;
  const NewColumns* const new_columns_;
  std::vector<Query> queries_;
  std::vector<size_t> query_of_;        // each token
  std::map<std::string, Named> named_;  // by WITH, in small letters
  std::vector<Source> sources_;
  // Of queries' columns. One that is being looked at is of any type: a query may name itself.
  mutable std::map<std::pair<size_t, size_t>, uint32_t> known_;
  mutable std::map<size_t, std::vector<std::vector<StatementItem>>> selects_;
  mutable std::map<std::pair<std::string, std::string>, std::optional<uint32_t>> declared_;
  mutable std::map<std::string, std::vector<NamedType>> views_;
  // A client's statement may be made to be looked at for ever: then nothing more is told.
  bool IsTooMuch(size_t tokens) const;
  mutable int depth_ = 0;
  mutable size_t looked_at_ = 0;
  size_t budget_;  // of looked_at_
};

// Of each result of what SQLite has made of `sql`; kUnspecified where only the value can tell.
// Values are of these types, or null, as long as columns have values of their declared ones.
// Nothing: it has no expressions, only columns.
std::vector<uint32_t> ResultTypesOf(SqlConnection& connection, std::string_view sql,
                                    sqlite3_stmt* statement);

std::vector<std::string> ResultNamesOf(sqlite3_stmt* statement);

// A word, or a quoted name.
inline bool IsAnyName(const Token& token) {
  return token.kind == TokenKind::kName || token.kind == TokenKind::kWord;
}

}  // namespace hexad::compute::sql
