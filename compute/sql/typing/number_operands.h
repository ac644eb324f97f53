// SQLite's + - * / % take any text for the number that it begins with, so a date minus a date is a
// difference of years. Where the types are known, those signs have become calls. Beside a sign that
// is left, an operand not known to be a number is checked at run time, by pg_number().
#pragma once

#include <string>
#include <string_view>

#include "compute/sql/typing/statement_types.h"

namespace hexad::compute::sql {

// False: the statement needs no check, whatever its edits make of it.
bool HasDoubtfulOperands(const EditedStatement& statement, const StatementTypes& types);
// `sql`: after all other edits. `new_columns` may be null.
std::string WithNumberChecks(SqlConnection& connection, std::string_view sql,
                             const NewColumns* new_columns);

}  // namespace hexad::compute::sql
