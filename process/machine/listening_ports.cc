#include "process/machine/listening_ports.h"

#include <sys/socket.h>

#include <filesystem>
#include <fstream>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/machine/identity.h"
#include "process/sockets.h"

namespace hexad::process {
namespace {

namespace fs = std::filesystem;

// The inode of the socket that listens on the port, from /proc/net/tcp and tcp6.
std::string ListeningInode(int port) {
  constexpr size_t kLocal = 1;
  constexpr size_t kSocketState = 3;
  constexpr size_t kInode = 9;
  const std::string local_end = absl::StrCat(":", absl::Hex(port, absl::kZeroPad4));
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream in(table);
    for (std::string line; std::getline(in, line);) {
      const std::vector<std::string> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (fields.size() <= kInode || fields[kSocketState] != "0A") continue;
      if (absl::EndsWithIgnoreCase(fields[kLocal], local_end)) return fields[kInode];
    }
  }
  return "";
}

bool HoldsSocket(const fs::path& process, const std::string& socket) {
  std::error_code error;
  for (const auto& fd : fs::directory_iterator(process / "fd", error)) {
    if (fs::read_symlink(fd.path(), error).string() == socket) return true;
  }
  return false;
}

}  // namespace

bool PortIsFree(int port) {
  const SocketAddress address = LoopbackAddress(port);
  const UniqueFd fd = NewSocket(address);
  if (!fd.is_open()) return false;
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);  // a port in TIME_WAIT is free
  return bind(fd.get(), address.raw(), address.size) == 0;
}

std::string WhoListensOn(int port) {
  const std::string inode = ListeningInode(port);
  if (inode.empty()) return "another process";
  const std::string socket = absl::StrCat("socket:[", inode, "]");
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc", error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(entry.path().filename().string(), &pid)) continue;
    if (!HoldsSocket(entry.path(), socket)) continue;
    const auto process = Inspect(pid);
    return absl::StrCat("pid ", pid, " (", process ? process->identity.exe : "?", ")");
  }
  return "a process of another user";
}

}  // namespace hexad::process
