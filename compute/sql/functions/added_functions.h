// The functions that SQLite is given on each connection, part by part.
#pragma once

#include <sqlite3.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"

namespace hexad::compute::sql {

// What functions tell of the session that asks.
struct SessionFacts {
  std::string database;
  uint32_t process = 0;
  bool has_zone = false;  // its time zone is not UTC; set before each statement is typed
  std::function<std::optional<std::string>(const std::string& name)> setting;
  // `local`: until the transaction ends.
  std::function<absl::Status(const std::string& name, const std::string& value, bool local)> set;
  // The statement that runs is stopped then.
  std::optional<std::chrono::steady_clock::time_point> stop_at;

  bool IsLate() const {
    return stop_at.has_value() && std::chrono::steady_clock::now() >= *stop_at;
  }
};

// How columns of type interval are compared. To be there from the start: SQLite looks for it only
// when it has begun to create such a table.
void AddIntervalCollation(sqlite3* db);

// LIKE and ILIKE: every statement knows them.
void AddLike(sqlite3* db);

// SQLite 3.46 has other functions of these names, so no error would ask for AddCatalogue.
void AddTextOverrides(sqlite3* db);  // concat, concat_ws, octet_length
void AddJsonChanges(sqlite3* db);    // jsonb_set

// What AddCatalogue adds, part by part.
void AddTextFunctions(sqlite3* db);  // lpad, greatest ...
void AddPatterns(sqlite3* db);       // regexp_replace, initcap, translate ...
void AddTimeMaking(sqlite3* db);     // make_date, to_date, age
void AddNumbers(sqlite3* db);        // div, cbrt; what / and % become
void AddSleep(sqlite3* db, const SessionFacts& facts);
void AddTimeFunctions(sqlite3* db);                                  // sums with times
void AddTimeParts(sqlite3* db);                                      // extract, date_trunc, to_char
void AddCatalogueFunctions(sqlite3* db, const SessionFacts& facts);  // pg_get_indexdef, format_type
void AddCasts(sqlite3* db);                                          // what x::type becomes; ~
void AddOperators(sqlite3* db);                                      // data -> 'a', tags || 'a'
void AddContainment(sqlite3* db);                                    // tags @> '{a}'
void AddJsonMaking(sqlite3* db);                                     // to_json, json_agg
void AddSortedAggregates(sqlite3* db);
void AddArrays(sqlite3* db);        // array_agg, array_to_string: an array is its text, '{a,b}'
void AddSetFunctions(sqlite3* db);  // in FROM: generate_series, unnest

// With these INSERT, UPDATE, DROP and TRUNCATE keep to what PostgreSQL does. Every connection has them from
// the start.
void AddKeptValues(sqlite3* db);   // pg_kept, pg_never_null, pg_number
void AddDependents(sqlite3* db);   // pg_before_drop, pg_before_key, pg_refers_to ...
void AddTouchedRows(sqlite3* db);  // pg_watch, pg_once
// pg_next_id. `database` outlives the connection.
void AddSequences(sqlite3* db, const std::string& database);
void AddNumerics(sqlite3* db);  // pg_numeric_plus ...; with the catalogue

}  // namespace hexad::compute::sql
