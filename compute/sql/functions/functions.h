// SQL functions that PostgreSQL's clients expect and SQLite does not have.
#pragma once

#include <sqlite3.h>

#include <string>
#include <string_view>

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace hexad::compute::sql {

// server_version: drivers read the numbers that it begins with, and people see what answers them.
inline constexpr std::string_view kServerVersion = "15.0 (SQLite behind the PostgreSQL protocol)";
std::string VersionText();  // version()

// What now() returns. A transaction starts with a new one.
struct TransactionTime {
  absl::Time start = absl::Now();
  std::string text = {};  // of `start`; empty until the first call
};

// version(), now(), current_database(), current_schema(). Others come with the catalogue.
// `database` and `time` outlive `db`.
void AddFunctions(sqlite3* db, const std::string& database, TransactionTime* time);

}  // namespace hexad::compute::sql
