// Who listens on the TCP ports of this machine.
#pragma once

#include <string>

namespace hexad::process {

// Nobody listens on 127.0.0.1:port.
bool PortIsFree(int port);
// "pid 4711 (/usr/sbin/nginx)" for whoever listens on the port, as far as this user may see.
std::string WhoListensOn(int port);

}  // namespace hexad::process
