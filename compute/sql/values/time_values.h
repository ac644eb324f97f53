// Times as they are kept: text that SQLite's functions read, "2026-01-31 12:00:00.5", in UTC and
// without zeros at its end. So they compare as they follow one another, whichever way a driver has
// written them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hexad::compute::sql {

// Microseconds since 2000-01-01 00:00:00, PostgreSQL's zero. Of "2026-01-31T14:00:00.5+02:00", with
// a blank or a T, with or without seconds, a time or a zone; nullopt: it is nothing like it.
// `zoned`: a zone counts (timestamptz); else what the clock shows does (timestamp).
std::optional<int64_t> ReadTimestamp(std::string_view text, bool zoned);
// It is a timestamp that names no zone or offset.
bool LacksZone(std::string_view text);
// Of the same day; 24:00:00 is one.
std::optional<int64_t> ReadTimeOfDay(std::string_view text);

// nullopt: not of the years 0 to 9999, which SQLite knows.
std::optional<std::string> WriteTimestamp(int64_t micros);
// What is kept as a timestamptz, as PostgreSQL shows it: "2026-01-31 12:00:00.5+00". Another text
// stays as it is.
std::string WithZone(std::string_view kept);
// `days` since 2000-01-01.
std::optional<std::string> WriteDate(int64_t days);
std::string WriteTimeOfDay(int64_t micros);

// The day on which it lies, since 2000-01-01.
int64_t DayOf(int64_t micros);

}  // namespace hexad::compute::sql
