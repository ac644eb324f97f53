// A response of PgBouncer's admin console, in PostgreSQL's wire protocol.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::servers {

using ConsoleRows = std::vector<std::map<std::string, std::string>>;  // by column name

// Decodes the messages up to ReadyForQuery. Nothing if that has not arrived yet.
std::optional<absl::StatusOr<ConsoleRows>> ParseConsoleResponse(std::string_view bytes);

}  // namespace hexad::servers
