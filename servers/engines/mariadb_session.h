// The little of MariaDB's and MySQL's client protocol that diagnosis and renewal need.
#pragma once

#include <string>

#include "servers/engines/probe.h"

namespace hexad::servers {

// Returns the body of the server's last packet, which starts with a zero byte after a login.
// MySQL accepts a password only on its Unix socket.
std::string LogInToMariadb(const ServerProbe& probe, const std::string& user,
                           const std::string& password);
// Runs one statement of under 64 KiB and disconnects. Returns all packets of the response.
std::string QueryMariadb(const ServerProbe& probe, const std::string& sql);

}  // namespace hexad::servers
