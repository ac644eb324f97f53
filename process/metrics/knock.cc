#include "process/metrics/knock.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <cstdint>

#include "process/sockets.h"

namespace hexad::metrics {

void Knock(const std::string& host, int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  if (inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) return;
  // Who does not answer has stopped.
  process::ConnectTcp(process::SocketAddress::Of(&address, sizeof address));
}

}  // namespace hexad::metrics
