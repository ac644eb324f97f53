// A flock(2). The kernel releases it if the process dies.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

class FileLock {
 public:
  explicit FileLock(std::string path) : path_(std::move(path)) {}
  ~FileLock() { Release(); }
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  const std::string& path() const { return path_; }
  // False if another process holds it.
  absl::StatusOr<bool> TryAcquire() { return Try(LOCK_EX); }
  absl::StatusOr<bool> TryShare() { return Try(LOCK_SH); }
  void Release() {
    if (fd_ >= 0) close(std::exchange(fd_, -1));
  }

 private:
  absl::StatusOr<bool> Try(int mode) {
    if (fd_ < 0) fd_ = open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd_ >= 0 && flock(fd_, mode | LOCK_NB) == 0) return true;
    const int error = errno;
    if (error == EWOULDBLOCK) return false;
    return absl::ErrnoToStatus(error, "cannot lock " + path_);
  }

  std::string path_;
  int fd_ = -1;
};

// Only its holder may start the volume's server. Candidates on one machine share a port and files.
inline FileLock StartLock(const ClusterDir& dir, const std::string& volume) {
  return FileLock(dir.server_folder(volume) + "/start.lock");
}

}  // namespace hexad::launcher
