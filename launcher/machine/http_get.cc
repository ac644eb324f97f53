#include "launcher/machine/http_get.h"

#include <array>

#include "process/sockets.h"

namespace hexad::launcher {

std::string HttpGet(const std::string& path, int port, process::Millis timeout) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  const process::UniqueFd peer = process::ConnectTcp(process::LoopbackAddress(port), {timeout});
  const std::string request = "GET " + path + " HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n";
  if (!peer.is_open() ||
      send(peer.get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request)) {
    return "";
  }
  std::string page;
  std::array<char, 8192> piece{};
  while (page.size() < kMaxBytes) {
    const ssize_t got = recv(peer.get(), piece.data(), piece.size(), 0);
    if (got == 0) return page;
    if (got < 0) break;
    page.append(piece.data(), static_cast<size_t>(got));
  }
  return "";
}

}  // namespace hexad::launcher
