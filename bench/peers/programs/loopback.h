// Blocking TCP sockets on this machine. An address is 127.X.Y.Z:PORT; any other is refused.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::peers {

// INVALID_ARGUMENT unless `address` is on the loopback network.
absl::Status CheckLoopback(const std::string& address);

// Owns a descriptor. A read or an accept that waits for ten seconds fails.
class Socket {
 public:
  static absl::StatusOr<Socket> Connect(const std::string& address);
  static absl::StatusOr<Socket> Listen(const std::string& address);
  Socket(Socket&& other) noexcept : fd_(other.Release()) {}
  Socket& operator=(Socket&&) = delete;
  ~Socket();

  absl::StatusOr<Socket> Accept() const;
  absl::Status Write(std::string_view bytes) const;
  // Exactly `size` bytes.
  absl::StatusOr<std::string> Read(size_t size) const;
  // The caller owns the descriptor from now on.
  int Release() { return std::exchange(fd_, -1); }

 private:
  explicit Socket(int fd);
  int fd_;
};

}  // namespace hexad::peers
