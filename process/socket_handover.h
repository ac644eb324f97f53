// Lets a proxy give a client's connection to a server of the same user, instead of copying its bytes.
//
// The server also listens on an abstract Unix socket that is named after its TCP address. The proxy
// connects there once per client, and sends the descriptor. The server keeps that Unix connection, the
// link, open for as long as it serves the client.
//
// Each result is closed after a failure. The proxy can then still use the TCP address.
#pragma once

#include <string>

#include "process/unique_fd.h"

namespace hexad::process {

UniqueFd ListenForHandovers(const std::string& address);
// Returns the link, and never blocks. The caller keeps its own descriptor of `client`.
UniqueFd HandOver(int client, const std::string& address);
// Returns the client of a link that was just accepted. Blocks for at most a second.
UniqueFd ReceiveHandover(int link);
bool HasProxyLeft(int link);

}  // namespace hexad::process
