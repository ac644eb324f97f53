// Asks a server on this machine whether it accepts clients, without blocking. A probe has no timeout
// of its own, so a slow server's late response still counts.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "process/unique_fd.h"
#include "servers/engines/engine.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

class ServerProbe {
 public:
  ServerProbe(const Engine& engine, int port);
  // A server with Serving::secrets_dir is probed through its private Unix socket.
  ServerProbe(const Engine& engine, const Serving& serving);

  // Nothing while the response is pending. kIsNoSuchServer if the connection was refused or closed.
  // REQUIRES: it has not returned a result yet.
  std::optional<Greeting> Poll();

  // Blocking alternatives to Poll, for short requests. Exchange returns the first bytes that arrive,
  // or none after an error or 3 s. ExchangeLast reads on until the server disconnects.
  std::string Exchange(const std::string& request) const;
  std::string ExchangeLast(const std::string& request) const;

  // The process that listens on the Unix socket, if there is one.
  std::optional<pid_t> Listener() const;

 private:
  const Engine& engine_;
  std::string hello_ = engine_.hello;
  process::UniqueFd socket_;
  bool sent_ = false;
};

}  // namespace hexad::servers
