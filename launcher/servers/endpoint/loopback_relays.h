// Keeps a local server's other loopback addresses, such as ::1, at its port once an endpoint has taken
// that over. Each is forwarded to 127.0.0.1, so its clients wait, count and are pooled like the rest.
//
// Other addresses are not relayed: the server would apply its rules for 127.0.0.1, which admit
// everybody by default, to other machines.
#pragma once

#include <map>
#include <string>

#include "absl/status/status.h"
#include "control/server_register.h"
#include "servers/endpoint/forwarder.h"

namespace hexad::launcher {

// Not thread-safe.
class LoopbackRelays {
 public:
  // Listens at the addresses that the server's last start has named in `recipe_dir`
  // (scripts/endpoint.sh), and at no others.
  absl::Status Apply(endpoint::Forwarder& forwarder, const control::ServerSpec& spec,
                     const std::string& recipe_dir);
  void Close() { relays_.clear(); }

 private:
  std::map<std::string, endpoint::Endpoint> relays_;  // by HOST:PORT
};

}  // namespace hexad::launcher
