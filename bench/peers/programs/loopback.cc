#include "bench/peers/programs/loopback.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "topology/address.h"

namespace hexad::peers {
namespace {

constexpr timeval kPatience{.tv_sec = 10, .tv_usec = 0};

absl::StatusOr<sockaddr_in> Parse(const std::string& text) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  const auto parsed = topology::ParseListenAddress(text);
  if (!text.starts_with("127.") || !parsed.has_value() ||
      inet_pton(AF_INET, parsed->host.c_str(), &address.sin_addr) != 1) {
    return absl::InvalidArgumentError(absl::StrCat(text, " is not 127.X.Y.Z:PORT"));
  }
  address.sin_port = htons(static_cast<uint16_t>(parsed->port));
  return address;
}

int OpenSocket() { return socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); }

}  // namespace

absl::Status CheckLoopback(const std::string& address) { return Parse(address).status(); }

Socket::Socket(int fd) : fd_(fd) {
  if (fd < 0) return;
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kPatience, sizeof kPatience);
}

Socket::~Socket() {
  if (fd_ >= 0) close(fd_);
}

absl::StatusOr<Socket> Socket::Connect(const std::string& address) {
  const auto to = Parse(address);
  if (!to.ok()) return to.status();
  Socket made(OpenSocket());
  if (made.fd_ < 0 || connect(made.fd_, reinterpret_cast<const sockaddr*>(&*to), sizeof *to) != 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot connect to ", address));
  }
  return made;
}

absl::StatusOr<Socket> Socket::Listen(const std::string& address) {
  const auto at = Parse(address);
  if (!at.ok()) return at.status();
  Socket made(OpenSocket());
  if (made.fd_ < 0 || bind(made.fd_, reinterpret_cast<const sockaddr*>(&*at), sizeof *at) != 0 ||
      listen(made.fd_, 1) != 0) {
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot listen on ", address));
  }
  return made;
}

absl::StatusOr<Socket> Socket::Accept() const {
  const int fd = accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
  if (fd < 0) return absl::ErrnoToStatus(errno, "no connection came");
  return Socket(fd);
}

absl::Status Socket::Write(std::string_view bytes) const {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) return absl::ErrnoToStatus(errno, "cannot send");
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Socket::Read(size_t size) const {
  std::string bytes(size, '\0');
  for (size_t have = 0; have < size;) {
    const ssize_t got = recv(fd_, bytes.data() + have, size - have, 0);
    if (got < 0) return absl::ErrnoToStatus(errno, "no answer came");
    if (got == 0) return absl::UnavailableError("the other end closed the connection");
    have += static_cast<size_t>(got);
  }
  return bytes;
}

}  // namespace hexad::peers
