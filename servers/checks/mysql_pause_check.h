// The part of pause_check.h for MariaDB and MySQL: events, MEMORY tables and SET GLOBAL.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "process/messages/explain.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

using PauseObjection = std::optional<process::Problem>;  // with `why` and `next`

// UNAUTHENTICATED if the server rejects the login.
absl::StatusOr<PauseObjection> AskMysqlBeforePause(const std::string& engine,
                                                   const std::string& volume,
                                                   const PrimaryAccess& login);

}  // namespace hexad::servers
