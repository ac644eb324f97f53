// What a statement's parameters and literals are compared with, or put into, and so of what types
// they are. PostgreSQL converts a literal where it stands; SQLite compares and keeps the text as it
// was written, and of a time there are many.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "compute/sql/catalogue/sql_connection.h"
#include "compute/sql/typing/statement_types.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// A text as a column of that type keeps it, for SQLite to read; nothing if that is what it is.
std::optional<std::string> KeptLiteral(uint32_t type, const std::string& text);

// Whether the text is a value of that type. NaN is a number, though none that is kept; a bytea is
// any text.
bool IsValueOf(uint32_t type, const std::string& text);

// PostgreSQL's error for a literal that does not fit the type.
std::optional<Report> LiteralError(uint32_t type, const std::string& text);

struct Fitted {
  std::optional<std::string> text = {};  // the statement, if it is another one
  std::vector<std::string> before = {};  // what has to run before it, in its transaction
  std::optional<Report> refusal = {};    // of what its operands' types have no operator for
};

// `types`: of $1, $2 ...; those that are kUnspecified are found, as far as the words tell.
// `columns`: in what form each is kept or compared, whatever its client sends. Gives the statement
// with its values as their columns keep them, and its operators as PostgreSQL understands them.
// An upsert always gets a text.
Fitted FitOperands(SqlConnection& connection, std::string_view statement,
                   std::vector<uint32_t>& types, std::vector<uint32_t>& columns);
// The same for a query without parameters, over a table whose definition has not run yet.
Fitted FitQuery(SqlConnection& connection, std::string_view query, const NewColumns& new_columns);

}  // namespace hexad::compute::sql
