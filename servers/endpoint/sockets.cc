#include "servers/endpoint/sockets.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "topology/address.h"

namespace hexad::endpoint {
namespace {

// Connections work without these options.
void SetOption(const Socket& socket, int level, int name, int value) {
  setsockopt(socket.fd(), level, name, &value, sizeof value);
}

using process::SocketAddress;

}  // namespace

Socket& Socket::operator=(Socket&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(epoll_, other.epoll_);
  std::swap(events_, other.events_);
  return *this;
}

Socket::~Socket() {
  if (fd_ < 0) return;
  const int error = errno;
  Watch(epoll_, 0, 0);  // a forked child may keep the socket open, and so registered
  close(fd_);
  errno = error;
}

bool Socket::Watch(int epoll, uint32_t events, uint64_t tag) {
  if (events == events_) return true;
  epoll_event event{.events = events, .data = {.u64 = tag}};
  int operation = events_ == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
  if (events == 0) operation = EPOLL_CTL_DEL;
  if (epoll_ctl(epoll, operation, fd_, &event) != 0) return false;
  epoll_ = epoll;
  events_ = events;
  return true;
}

absl::StatusOr<std::vector<SocketAddress>> ResolveHostPort(const std::string& host_port) {
  const auto parsed = topology::ParseListenAddress(host_port);
  if (!parsed) return absl::InvalidArgumentError("'" + host_port + "' is not HOST:PORT");
  auto addresses = process::ResolveTcp(parsed->BareHost(), absl::StrCat(parsed->port));
  if (addresses.ok()) return addresses;
  return absl::UnavailableError(
      absl::StrCat("cannot resolve ", host_port, ": ", addresses.status().message()));
}

absl::StatusOr<Socket> ListenAt(const std::string& host_port) {
  ASSIGN_OR_RETURN(const auto addresses, ResolveHostPort(host_port));
  const SocketAddress& address = addresses.front();
  Socket socket(process::NewSocket(address).Release());
  if (socket.is_open()) {
    SetOption(socket, SOL_SOCKET, SO_REUSEADDR, 1);
    if (address.storage.ss_family == AF_INET6) SetOption(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    TuneConnection(socket);  // accepted sockets inherit that
    if (bind(socket.fd(), address.raw(), address.size) == 0 &&
        listen(socket.fd(), SOMAXCONN) == 0) {
      return socket;
    }
  }
  const int error = errno;
  return absl::ErrnoToStatus(error, "cannot listen on " + host_port);
}

void TuneConnection(const Socket& socket) {
  SetOption(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(socket, IPPROTO_TCP, TCP_KEEPIDLE, 30);
  SetOption(socket, IPPROTO_TCP, TCP_KEEPINTVL, 10);
  SetOption(socket, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

Socket BeginConnect(const SocketAddress& address, const std::vector<SocketAddress>& sources) {
  Socket socket(process::NewSocket(address).Release());
  if (!socket.is_open()) return socket;
  TuneConnection(socket);
  for (const SocketAddress& source : sources) {
    if (source.storage.ss_family != address.storage.ss_family) continue;
    SetOption(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    if (bind(socket.fd(), source.raw(), source.size) != 0) return Socket();
    break;
  }
  if (connect(socket.fd(), address.raw(), address.size) != 0 && errno != EINPROGRESS) {
    return Socket();
  }
  return socket;
}

bool HasConnected(const Socket& socket) {
  int error = 0;
  socklen_t size = sizeof error;
  return getsockopt(socket.fd(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
}

// A pidfd would tell only when the last thread has exited, milliseconds after the signal.
bool IsDying(int pid) {
  const std::string path = absl::StrCat("/proc/", pid, "/status");
  const process::UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 4096> text{};
  if (!file.is_open() || read(file.get(), text.data(), text.size() - 1) < 0) {
    return kill(pid, 0) != 0 && errno == ESRCH;
  }
  if (std::strstr(text.data(), "\nVmSize:") == nullptr) return true;  // its memory is released
  const char* pending = std::strstr(text.data(), "\nShdPnd:");
  return pending != nullptr &&
         (std::strtoull(std::strchr(pending, ':') + 1, nullptr, 16) >> (SIGKILL - 1) & 1) != 0;
}

}  // namespace hexad::endpoint
