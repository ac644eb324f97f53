// Asks a server on this machine whether it accepts clients, without blocking. A probe has no timeout
// of its own, so a slow server's late response still counts.
#pragma once

#include <optional>
#include <string>

#include "launcher/engines/engine.h"

namespace hexad::launcher {

class ServerProbe {
 public:
  ServerProbe(const Engine& engine, int port);
  ~ServerProbe();
  ServerProbe(const ServerProbe&) = delete;
  ServerProbe& operator=(const ServerProbe&) = delete;

  // Nothing while the response is pending. kIsNoSuchServer if the connection was refused or closed.
  // REQUIRES: it has not returned a result yet.
  std::optional<Greeting> Poll();

  // Blocking alternatives to Poll, for short requests. Exchange returns the first bytes that arrive,
  // or none after an error or 3 s. ExchangeLast reads on until the server disconnects.
  std::string Exchange(const std::string& request) const;
  std::string ExchangeLast(const std::string& request) const;

 private:
  const Engine& engine_;
  int socket_;
  bool sent_ = false;
};

}  // namespace hexad::launcher
