// What the names and declared types of a statement's result columns mean. Parsing them takes a
// fifteenth of a point read, so it is done again only when SQLite's texts have changed.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "compute/sql/values/types.h"

namespace hexad::compute::sql {

struct DeclaredColumn {
  std::string name;                     // as SQLite has it
  std::optional<std::string> declared;  // nothing: an expression
  std::string result_name;              // as a client is told
  Oid type = kUnspecified;              // TypeOfDeclared(declared)
  size_t room = 0;                      // of a char(5): 5; 0: it is none
  int scale = 0;                        // of a numeric(10,2): 2
};

class DeclaredColumns {
 public:
  // Valid until the next call.
  const std::vector<DeclaredColumn>& Of(sqlite3_stmt* statement);

 private:
  std::vector<DeclaredColumn> columns_;
};

}  // namespace hexad::compute::sql
