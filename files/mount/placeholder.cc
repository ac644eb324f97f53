#include "files/mount/placeholder.h"

#include <linux/fuse.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/server_process.h"
#include "process/spawn.h"

namespace hexad::compute::files {
namespace {

// Exits the process when the connection ends.
void FailAllRequests(int connection) {
  std::vector<char> buffer(size_t{kMaxRequestBytes} + FUSE_MIN_READ_BUFFER);
  for (;;) {
    const ssize_t length = read(connection, buffer.data(), buffer.size());
    if (length < 0 && (errno == EINTR || errno == ENOENT)) continue;
    if (length <= 0) _exit(errno == ENODEV ? 0 : 1);
    fuse_in_header request{};
    std::memcpy(&request, buffer.data(), sizeof(request));
    if (request.opcode == FUSE_FORGET || request.opcode == FUSE_BATCH_FORGET ||
        request.opcode == FUSE_INTERRUPT) {
      continue;
    }
    const fuse_out_header reply{sizeof(fuse_out_header), -EIO, request.unique};
    if (write(connection, &reply, sizeof(reply)) < 0 && errno != ENOENT) _exit(1);
  }
}

}  // namespace

bool IsConnected(int connection) {
  pollfd state{connection, 0, 0};
  return poll(&state, 1, 0) <= 0;
}

absl::Status StartPlaceholder(int connection, const FusePlace& place,
                              const process::MountEntry& entry, const absl::Status& why) {
  const std::vector<std::string> words = {program_invocation_name,
                                          kPlaceholderFlag,
                                          place.volume,
                                          entry.path,
                                          place.read_only ? "ro" : "rw",
                                          std::string(why.message()),
                                          absl::StrCat(entry.id),
                                          absl::StrCat(entry.device)};
  const process::Spawned child = process::Spawn({.argv = words,
                                                 .program = "/proc/self/exe",
                                                 .input = connection,
                                                 .output = "/dev/null",
                                                 .errors_to_output = true,
                                                 .descriptors = std::vector<int>(),
                                                 .detach = process::Detach::kSession});
  return absl::ErrnoToStatus(child.error, "cannot start a placeholder");
}

int RunPlaceholder(const std::vector<std::string>& arguments) {
  constexpr timespec kCheckInterval{1, 0};
  int id = 0;
  dev_t device = 0;
  if (arguments.size() != 8 || !absl::SimpleAtoi(arguments[6], &id) ||
      !absl::SimpleAtoi(arguments[7], &device)) {
    std::fprintf(stderr, "hexad-mount: %s is for internal use\n", kPlaceholderFlag);
    return 2;
  }
  prctl(PR_SET_NAME, "hexad-mount");
  const sigset_t signals = process::BlockStopSignals();
  std::thread(FailAllRequests, STDIN_FILENO).detach();
  // Open files and other namespaces keep the connection alive after an unmount.
  while (process::MountTable::Of().Find(id, device).has_value()) {
    if (sigtimedwait(&signals, nullptr, &kCheckInterval) < 0) continue;
    return !IsConnected(STDIN_FILENO) || process::DetachMount(id, device).ok() ? 0 : 1;
  }
  return 0;
}

}  // namespace hexad::compute::files
