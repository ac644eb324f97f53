// The endpoint computes in UTC. SET refuses another time zone, but the startup message cannot: JDBC
// always sends the JVM's. Such a session is accepted, and so is each statement whose result is the
// same in every zone. These functions find the others, which are refused.
//
// Converting instead would need the zone in every time function, and in stored views and defaults.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "compute/sql/typing/statement_types.h"
#include "compute/sql/values/wire.h"

namespace hexad::compute::sql {

// 0A000, with what to do.
Report ZoneRefusal();

// A literal or parameter of that type: a timestamptz without an offset, or 'now' as a local time.
bool TextNeedsZone(uint32_t type, std::string_view text);
// Between a timestamptz and a date, time or timestamp, in either direction.
bool CastNeedsZone(uint32_t from, uint32_t to);
// The expressions of a fitted statement and of the views that it reads. Its literals have lost
// their offsets, and are not looked at. `new_columns` may be null.
bool StatementNeedsZone(SqlConnection& connection, std::string_view sql,
                        const NewColumns* new_columns);
// A column's default, as the schema has it.
bool DefaultNeedsZone(SqlConnection& connection, const std::string& expression, uint32_t column);

}  // namespace hexad::compute::sql
