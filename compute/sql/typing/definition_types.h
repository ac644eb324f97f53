// Definitions with PostgreSQL's types. The expressions of checks, generated columns and indexes are
// stored as they would read in a query, so they compute and fail as they do there.
#pragma once

#include <string>
#include <string_view>

#include "compute/sql/typing/operand_types.h"

namespace hexad::compute::sql {

// CREATE TABLE, ADD COLUMN and CREATE INDEX; other statements stay as they are. It also refuses
// foreign key actions that SQLite would run without a column's checks.
// REQUIRES: SQLite can prepare `sql`.
Fitted FitDefinition(SqlConnection& connection, std::string_view sql);

// CREATE TABLE ... AS becomes a definition and an INSERT: SQLite's own would lose the columns'
// types. REQUIRES: SQLite can prepare `sql`, and its query is fitted.
Fitted FitTableFromQuery(SqlConnection& connection, const std::string& sql);

}  // namespace hexad::compute::sql
