// The account with which a local endpoint asks MariaDB, MySQL or Redis whether it may pause, whatever
// passwords its user has set. scripts/endpoint.sh creates it at each start. Hosts need none, because
// they know the superuser's password.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "servers/engines/engine.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

inline constexpr char kPauseAccount[] = "hexad-pause";

// NOT_FOUND unless a start has created the account.
absl::StatusOr<std::string> ReadPausePassword(const std::string& recipe_dir);

// scripts/endpoint.sh with its variables. It creates the password if that is needed.
absl::StatusOr<std::string> EndpointScript(const Engine& engine, const Serving& serving);

}  // namespace hexad::servers
