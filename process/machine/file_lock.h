// A flock(2). The kernel releases it if the process dies.
#pragma once

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "process/unique_fd.h"

namespace hexad::process {

class FileLock {
 public:
  explicit FileLock(std::string path) : path_(std::move(path)) {}

  const std::string& path() const { return path_; }
  // False if another process holds it.
  absl::StatusOr<bool> TryAcquire() { return Try(LOCK_EX); }
  absl::StatusOr<bool> TryShare() { return Try(LOCK_SH); }
  void Release() { fd_.Reset(); }

 private:
  absl::StatusOr<bool> Try(int mode) {
    if (!fd_.is_open()) fd_.Reset(open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (fd_.is_open() && flock(fd_.get(), mode | LOCK_NB) == 0) return true;
    const int error = errno;
    if (error == EWOULDBLOCK) return false;
    return absl::ErrnoToStatus(error, "cannot lock " + path_);
  }

  std::string path_;
  UniqueFd fd_;
};

}  // namespace hexad::process
