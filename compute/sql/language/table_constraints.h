// The constraints of a table by PostgreSQL's names. SQLite keeps them only as the words of CREATE
// TABLE (sqlite_schema.sql).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace hexad::compute::sql {

struct TableConstraint {
  enum class Kind : uint8_t { kPrimaryKey, kUnique, kCheck, kForeignKey };
  // What becomes of a row when the one that it refers to is deleted, or has another key.
  enum class Action : uint8_t { kRefuse, kCascade, kSetNull, kSetDefault };

  Kind kind = Kind::kCheck;
  std::string name = {};                         // that it was given, or that PostgreSQL gives it
  std::vector<std::string> columns = {};         // of a key; those that a CHECK names
  std::string condition = {};                    // of a CHECK, without its parentheses
  std::string parent = {};                       // of a foreign key: the table that it refers to
  std::vector<std::string> parent_columns = {};  // none: its primary key
  Action on_delete = Action::kRefuse;
  Action on_update = Action::kRefuse;
  bool deferrable = false;
  bool initially_deferred = false;
  bool matches_full = false;
  bool restricts = false;  // an action is RESTRICT, which is never deferred
};

// ADD PRIMARY KEY makes a unique index, whose definition has this comment.
inline constexpr char kAddedPrimaryKey[] = "/* added primary key */";

// Names without quotes are in small letters.
struct TableDefinition {
  std::string name;
  std::vector<std::string> columns;
  std::vector<TableConstraint> constraints;  // as they were written
};

// Of whatever is no table's definition: without constraints.
TableDefinition DefinitionOf(std::string_view create_table);
// The same definition, with NOT NULL on these columns.
std::string WithNotNull(std::string_view create_table, const std::vector<std::string>& columns);

}  // namespace hexad::compute::sql
