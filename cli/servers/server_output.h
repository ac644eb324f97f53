// How commands show a database server that they have started.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "cli/session.h"
#include "launcher/servers/servers.h"

namespace hexad::cli {

nlohmann::ordered_json RunningServerJson(const servers::RunningServer& server);
// With --json, it extends the object that the command has printed so far.
void PrintRunningServer(const Session& session, const servers::RunningServer& server);

}  // namespace hexad::cli
