// A server's address as drivers take it. It never contains a password.
#pragma once

#include <string>

#include "servers/engines/engine.h"

namespace hexad::servers {

// Without RemoteServer::dir the server is local, and has no TLS. Only PostgreSQL's URL can name several
// hosts, a `role`, and the files of `dir`.
std::string ServerUrl(const Engine& engine, const RemoteServer& server,
                      const std::string& role = "postgres");

}  // namespace hexad::servers
