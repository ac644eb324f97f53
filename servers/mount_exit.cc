#include "servers/mount_exit.h"

#include <signal.h>

#include <atomic>
#include <cerrno>

#include "absl/strings/str_cat.h"

namespace hexad::servers {
namespace {

std::atomic<pid_t> exited_child{0};
std::atomic<int> exited_child_code{0};  // negative for a signal

void RecordChildExit(int /*number*/, siginfo_t* child, void* /*context*/) {
  exited_child_code = child->si_code == CLD_EXITED ? child->si_status : -child->si_status;
  exited_child = child->si_pid;
}

}  // namespace

absl::Status WatchMountExits() {
  struct sigaction action = {};
  action.sa_sigaction = RecordChildExit;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_NOCLDSTOP;
  if (sigaction(SIGCHLD, &action, nullptr) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot handle SIGCHLD");
}

bool WasFenced(pid_t mount) {
  constexpr int kFencedMountCode = 75;
  return exited_child == mount && exited_child_code == kFencedMountCode;
}

std::string ExplainMountExit(pid_t mount, const std::string& log) {
  constexpr int kSignalBase = 128;  // a mount passes on its command's status as a shell does
  if (exited_child != mount) return log;
  const int code = exited_child_code;
  if (code < 0) return absl::StrCat("its mount was killed by signal ", -code);
  if (code > kSignalBase && code < kSignalBase + NSIG) {
    return absl::StrCat("it was killed by signal ", code - kSignalBase);
  }
  return absl::StrCat("exit code ", code, "; ", log);
}

}  // namespace hexad::servers
