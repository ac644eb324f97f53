// The owner of a file descriptor. Header-only and without Abseil, so that the installed library and
// the loadable modules can use it.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <utility>

namespace hexad::process {

// Closing preserves errno, so a function can return after a failed call and its caller still sees
// the cause. It ignores an error of close(): sync a file whose contents matter.
class UniqueFd {
 public:
  UniqueFd() = default;
  // Takes what open() or socket() returned, -1 included.
  explicit UniqueFd(int fd) : fd_(fd) {}
  UniqueFd(UniqueFd&& other) noexcept : fd_(other.Release()) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept {
    Reset(other.Release());
    return *this;
  }
  ~UniqueFd() { Reset(); }

  int get() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }

  // Closes the descriptor, if any, and takes `fd`.
  void Reset(int fd = -1) {
    const int error = errno;
    if (is_open()) close(fd_);
    fd_ = fd;
    errno = error;
  }
  // The caller must close the result.
  [[nodiscard]] int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_ = -1;
};

}  // namespace hexad::process
