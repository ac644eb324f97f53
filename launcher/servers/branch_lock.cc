#include "launcher/servers/branch_lock.h"

#include <fcntl.h>

#include <cerrno>
#include <utility>

#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "quorum/base/checksum.h"

namespace hexad::launcher {
namespace {

// Each lock is one byte of an empty file, so nothing is left behind.
absl::StatusOr<process::UniqueFd> LockByte(const LocalCluster& local, const std::string& name,
                                           const std::string& suffix, process::Millis timeout) {
  const std::string path = local.dir().folder() + "/pids/branches.lock";
  process::UniqueFd file(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file.is_open()) return absl::ErrnoToStatus(errno, "cannot open " + path);
  struct flock range = {};
  range.l_type = F_WRLCK;
  range.l_start = static_cast<off_t>(Checksum(name + suffix) >> 2);
  range.l_len = 1;
  const std::string what = "another command that changes volume " + name;
  bool has_waited = false;
  RETURN_IF_ERROR(
      process::WaitUntil({what, timeout, process::Command({"status"}), local.options().interrupted},
                         [&]() -> absl::StatusOr<bool> {
                           if (fcntl(file.get(), F_OFD_SETLK, &range) == 0) return true;
                           if (errno != EAGAIN)
                             return absl::ErrnoToStatus(errno, "cannot lock " + path);
                           if (!std::exchange(has_waited, true))
                             local.options().say("waiting for " + what);
                           return false;
                         }));
  return file;
}

}  // namespace

absl::StatusOr<process::UniqueFd> LockBranch(const LocalCluster& local, const std::string& name,
                                             process::Millis timeout) {
  return LockByte(local, name, "", timeout);
}

absl::StatusOr<process::UniqueFd> LockLeftovers(const LocalCluster& local, const std::string& name,
                                                process::Millis timeout) {
  return LockByte(local, name, "/leftovers", timeout);
}

}  // namespace hexad::launcher
