// What /proc shows of a database server, without logging in to it.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace hexad::endpoint {

// The server's end.
struct ServerSocket {
  enum class Kind { kListening, kAccepted, kOutbound };
  Kind kind = Kind::kListening;
  std::string path = {};  // of a Unix socket
  int port = 0;           // of a TCP socket
  bool is_loopback = false;
};

// Of the process and the children of its main thread. Empty if /proc hides their descriptors.
std::vector<ServerSocket> ReadTcpSockets(pid_t server);
std::vector<ServerSocket> ReadUnixSockets(pid_t server);  // those that have a name

// Those of its main thread.
std::vector<pid_t> ChildrenOfServer(pid_t server);

}  // namespace hexad::endpoint
