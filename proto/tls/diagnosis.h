// gRPC reports nearly every failure to connect as "Socket closed". This finds the cause with a
// connection of its own.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "proto/tls/credentials.h"

namespace hexad::proto::tls {

// Connects to `address` (HOST:PORT) as a client of the server `server_name` (roles.h) would.
//   OK                   nothing is wrong with the connection
//   UNAVAILABLE          the name does not resolve, or nothing responds
//   FAILED_PRECONDITION  only one side uses TLS, or one rejects the other's certificate
// Blocks for the name lookup, and for up to a second at each further step.
absl::Status DiagnoseConnection(const std::string& address, const Credentials* credentials,
                                const std::string& server_name = kNodeServer);

}  // namespace hexad::proto::tls
