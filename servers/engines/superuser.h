// Whom Hexad logs in as. Imported PostgreSQL data may have no role postgres, so each start names the
// superuser in Serving::recipe_dir. The other engines have one name for it.
#pragma once

#include <string>

#include "servers/engines/engine.h"

namespace hexad::servers {

// PostgreSQL's, as of the last start.
std::string ReadSuperuser(const std::string& recipe_dir);

// Engine::hello, Engine::connect and a local server's ServerUrl, as that superuser.
std::string HelloAsSuperuser(const Engine& engine, const std::string& recipe_dir);
std::string ConnectAsSuperuser(const Engine& engine, const std::string& recipe_dir, int port);
std::string UrlAsSuperuser(const Engine& engine, const std::string& recipe_dir, int port);

// A request for protocol 3.0, which the server answers with 'R' once it takes logins.
// REQUIRES: `role` has at most 63 bytes, as PostgreSQL's names do.
std::string HelloPostgres(const std::string& role);

}  // namespace hexad::servers
