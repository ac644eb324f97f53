// The forwarder's system calls. All sockets are non-blocking.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "process/sockets.h"

namespace hexad::endpoint {

// Owns a descriptor, and its registration with epoll.
class Socket {
 public:
  explicit Socket(int fd = -1) : fd_(fd) {}
  Socket(Socket&& other) noexcept { *this = std::move(other); }
  Socket& operator=(Socket&& other) noexcept;
  ~Socket();

  int fd() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }
  // No events removes it from epoll, which would otherwise keep reporting a hang-up. False on failure.
  bool Watch(int epoll, uint32_t events, uint64_t tag);

 private:
  int fd_ = -1;
  int epoll_ = -1;
  uint32_t events_ = 0;
};

// Blocks on DNS. The result is not empty.
absl::StatusOr<std::vector<process::SocketAddress>> ResolveHostPort(const std::string& host_port);
absl::StatusOr<Socket> ListenAt(const std::string& host_port);
using ListenFunction = std::function<absl::StatusOr<Socket>(const std::string& host_port)>;
// Sets TCP_NODELAY and keepalives.
void TuneConnection(const Socket& socket);
// Uses the first source of the address's family, if any. After a failure it is closed, with errno set.
Socket BeginConnect(const process::SocketAddress& address,
                    const std::vector<process::SocketAddress>& sources);
// REQUIRES: epoll has reported it writable.
bool HasConnected(const Socket& socket);

// It has exited or is exiting, or SIGKILL is pending.
bool IsDying(int pid);

}  // namespace hexad::endpoint
