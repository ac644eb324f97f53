// TCP and Unix sockets. Header-only, because the installed library does not link hexad_process.
//
// Every descriptor is close-on-exec. After a failure the result is not open and errno is the cause,
// so that each caller words its own error.
#pragma once

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/unique_fd.h"

namespace hexad::process {

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = 0;

  static SocketAddress Of(const void* address, socklen_t size) {
    SocketAddress copy{.size = size};
    std::memcpy(&copy.storage, address, size);
    return copy;
  }
  const sockaddr* raw() const { return reinterpret_cast<const sockaddr*>(&storage); }
};

struct SocketOptions {
  // The limit of each connect, send and recv. Without one the socket is non-blocking.
  std::optional<std::chrono::milliseconds> timeout = std::nullopt;
  int type = SOCK_STREAM;
};

// 127.0.0.1:port.
inline SocketAddress LoopbackAddress(int port) {
  const sockaddr_in address{
      AF_INET, htons(static_cast<uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
  return SocketAddress::Of(&address, sizeof address);
}

// Blocks on DNS. The result is not empty; an error is UNAVAILABLE, with the resolver's message.
inline absl::StatusOr<std::vector<SocketAddress>> ResolveTcp(const std::string& host,
                                                             const std::string& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int error = getaddrinfo(host.c_str(), port.c_str(), &hints, &list);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  std::vector<SocketAddress> addresses;
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    addresses.push_back(SocketAddress::Of(at->ai_addr, at->ai_addrlen));
  }
  freeaddrinfo(list);
  return addresses;
}

// A socket of the address's family, neither bound nor connected.
inline UniqueFd NewSocket(const SocketAddress& address, const SocketOptions& options = {}) {
  const int flags = SOCK_CLOEXEC | (options.timeout ? 0 : SOCK_NONBLOCK);
  UniqueFd fd(socket(address.storage.ss_family, options.type | flags, 0));
  if (!fd.is_open() || !options.timeout) return fd;
  const timeval limit{options.timeout->count() / 1000, options.timeout->count() % 1000 * 1000};
  for (const int direction : {SO_SNDTIMEO, SO_RCVTIMEO}) {  // the first also limits connect
    if (setsockopt(fd.get(), SOL_SOCKET, direction, &limit, sizeof limit) != 0) return {};
  }
  return fd;
}

// A non-blocking socket may still be connecting. One with a timeout fails with ETIMEDOUT.
inline UniqueFd ConnectTcp(const SocketAddress& address, const SocketOptions& options = {}) {
  UniqueFd fd = NewSocket(address, options);
  if (!fd.is_open() || connect(fd.get(), address.raw(), address.size) == 0) return fd;
  if (errno != EINPROGRESS) return {};
  if (!options.timeout) return fd;
  errno = ETIMEDOUT;
  return {};
}

// The port that a TCP socket is bound to; 0 if none.
inline int LocalPort(int fd) {
  sockaddr_in6 address{};
  static_assert(offsetof(sockaddr_in6, sin6_port) == offsetof(sockaddr_in, sin_port));
  socklen_t size = sizeof address;
  getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

namespace internal {

// An address holds 107 bytes of a path, so it names the directory by a descriptor.
inline UniqueFd OpenUnix(const std::string& path, const SocketOptions& options,
                         int (*bind_or_connect)(int, const sockaddr*, socklen_t)) {
  const size_t name_at = path.rfind('/') + 1;  // 0 without a slash
  const UniqueFd directory(open((path.substr(0, name_at) + ".").c_str(), O_PATH | O_CLOEXEC));
  if (!directory.is_open()) return {};
  const std::string alias =
      "/proc/self/fd/" + std::to_string(directory.get()) + "/" + path.substr(name_at);
  sockaddr_un local{.sun_family = AF_UNIX, .sun_path = {}};
  if (alias.copy(local.sun_path, sizeof local.sun_path - 1) < alias.size()) {
    errno = ENAMETOOLONG;
    return {};
  }
  const SocketAddress address = SocketAddress::Of(&local, sizeof local);
  UniqueFd fd = NewSocket(address, options);
  if (fd.is_open() && bind_or_connect(fd.get(), address.raw(), address.size) != 0) return {};
  return fd;
}

}  // namespace internal

// The directory's path may be of any length; the socket's name has at most 80 bytes.
inline UniqueFd ConnectUnix(const std::string& path, const SocketOptions& options = {}) {
  return internal::OpenUnix(path, options, connect);
}

// Replaces the file at `path`. The caller sets its mode, and then calls listen.
inline UniqueFd BindUnix(const std::string& path, const SocketOptions& options = {}) {
  unlink(path.c_str());  // bind reports a file that stays
  return internal::OpenUnix(path, options, bind);
}

}  // namespace hexad::process
