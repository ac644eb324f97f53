#include "launcher/servers/probe.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

namespace hexad::launcher {

ServerProbe::ServerProbe(const Engine& engine, int port)
    : engine_(engine), socket_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
  if (socket_ < 0) return;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
      errno != EINPROGRESS) {
    close(std::exchange(socket_, -1));
  }
}

ServerProbe::~ServerProbe() {
  if (socket_ >= 0) close(socket_);
}

std::optional<Greeting> ServerProbe::Poll() {
  if (socket_ < 0) return Greeting::kIsNoSuchServer;
  if (!sent_) sent_ = send(socket_, engine_.hello.data(), engine_.hello.size(), MSG_NOSIGNAL) >= 0;
  std::array<char, 4096> response{};  // unread bytes would reset the connection, which servers log
  const ssize_t length = sent_ ? recv(socket_, response.data(), response.size(), 0) : -1;
  if (length < 0 && errno == EAGAIN) return std::nullopt;
  if (length <= 0) return Greeting::kIsNoSuchServer;
  return engine_.understand({response.data(), static_cast<size_t>(length)});
}

std::string ServerProbe::Exchange(const std::string& request) const {
  constexpr int kTimeoutMs = 3'000;
  pollfd ready{.fd = socket_, .events = POLLOUT, .revents = 0};
  if (socket_ < 0 || poll(&ready, 1, kTimeoutMs) <= 0) return "";
  // Even if this fails, the server may have sent an error before it disconnected.
  send(socket_, request.data(), request.size(), MSG_NOSIGNAL);
  ready.events = POLLIN;
  if (poll(&ready, 1, kTimeoutMs) <= 0) return "";
  std::string response(4096, '\0');
  const ssize_t length = recv(socket_, response.data(), response.size(), 0);
  response.resize(length < 0 ? 0 : static_cast<size_t>(length));
  return response;
}

std::string ServerProbe::ExchangeLast(const std::string& request) const {
  constexpr size_t kMaxBytes = 65'536;
  std::string response;
  for (std::string part = Exchange(request); !part.empty() && response.size() < kMaxBytes;
       part = Exchange("")) {
    response += part;
  }
  return response;
}

}  // namespace hexad::launcher
