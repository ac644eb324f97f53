// What a session's parameters may be set to, and how they are shown then.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::compute::sql {

inline constexpr char kIdleInTransaction[] = "idle_in_transaction_session_timeout";
inline constexpr char kStatementTimeout[] = "statement_timeout";
inline constexpr char kLockTimeout[] = "lock_timeout";
inline constexpr char kReadOnly[] = "transaction_read_only";
inline constexpr char kReadOnlyByDefault[] = "default_transaction_read_only";

// `name` in small letters. INVALID_ARGUMENT: it is no value of that parameter. UNIMPLEMENTED: it is
// one, but not here.
absl::StatusOr<std::string> SettingValue(const std::string& name, const std::string& value);
// "read committed" and the other three, in whatever letters.
bool IsIsolationLevel(std::string_view name);
// All names of the time zone that there is.
bool IsUtc(std::string_view zone);

// A startup message's time zone as it is shown. Any is accepted: see typing/session_zone.h.
std::string StartupZone(const std::string& zone);

// What a client puts into its startup message's "options": "-c x=y --a-b=c", where a backslash
// keeps a blank.
std::vector<std::pair<std::string, std::string>> SettingsInOptions(std::string_view options);

}  // namespace hexad::compute::sql
