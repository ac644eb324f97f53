#include "process/backtrack_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "process/unique_fd.h"

namespace hexad::process {

absl::Status AnnounceBacktrack(const std::string& path) {
  const UniqueFd file(open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
  if (!file.is_open() && errno == ENOENT) return absl::OkStatus();
  const int error = file.is_open() && write(file.get(), ".", 1) == 1 ? 0 : errno;
  return absl::ErrnoToStatus(error,
                             "the volume has changed, but replicas may serve its old rows "
                             "until they are restarted: cannot write " +
                                 path);
}

absl::StatusOr<uint64_t> BacktrackFile::Count() {
  if (path_.empty()) return 0;
  const absl::MutexLock lock(&mutex_);
  struct stat found = {};
  if (stat(path_.c_str(), &found) != 0) {
    ++count_;  // an announcement may have found no file
    const UniqueFd file(open(path_.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
    const int error = file.is_open() && fstat(file.get(), &found) == 0 ? 0 : errno;
    if (error != 0) return absl::ErrnoToStatus(error, "cannot create " + path_);
  }
  const decltype(version_) version(found.st_ino, found.st_size, found.st_ctim.tv_sec,
                                   found.st_ctim.tv_nsec);
  if (std::exchange(version_, version) != version) ++count_;
  return count_;
}

}  // namespace hexad::process
