#include "launcher/servers/pool/pool_console.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/engines/pool_access.h"

namespace hexad::launcher {
namespace {

constexpr char kConsoleSocket[] = "/console";

// `call` is bind or connect.
absl::StatusOr<endpoint::Socket> OpenConsoleSocket(const std::string& directory,
                                                   int (*call)(int, const sockaddr*, socklen_t)) {
  const endpoint::Socket parent(open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!parent.is_open()) return absl::ErrnoToStatus(errno, "cannot open " + directory);
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::ranges::copy(absl::StrCat("/proc/self/fd/", parent.fd(), kConsoleSocket), address.sun_path);
  const timeval timeout{.tv_sec = 1, .tv_usec = 0};
  endpoint::Socket console(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int fd = console.fd();
  if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
      setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
      call(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) {
    return console;
  }
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", directory, kConsoleSocket));
}

}  // namespace

absl::StatusOr<endpoint::Socket> PoolConsole::Listen(const std::string& directory) {
  unlink((directory + kConsoleSocket).c_str());
  auto console = OpenConsoleSocket(directory, bind);
  if (!console.ok() || listen(console->fd(), SOMAXCONN) == 0) return console;
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot listen on ", directory, kConsoleSocket));
}

PoolConsole::PoolConsole(std::string directory) : directory_(std::move(directory)) {}

absl::Status PoolConsole::Connect() {
  if (socket_.is_open()) return absl::OkStatus();
  auto console = OpenConsoleSocket(directory_, connect);
  if (!console.ok()) return console.status();
  socket_ = *std::move(console);
  std::string startup("\0\3\0\0", 4);  // the protocol's version
  for (const char* word : {"user", kPoolRole, "database", "pgbouncer", ""}) {
    startup.append(word).push_back('\0');
  }
  return Exchange("", startup).status();
}

absl::StatusOr<ConsoleRows> PoolConsole::Run(const std::string& command) {
  const absl::Status connected = Connect();
  auto rows = connected.ok() ? Exchange("Q", command + '\0') : connected;
  if (!rows.ok()) Disconnect();
  return rows;
}

absl::StatusOr<ConsoleRows> PoolConsole::Exchange(std::string_view type,
                                                  const std::string& body) const {
  const uint32_t length = htonl(static_cast<uint32_t>(body.size() + sizeof length));
  std::string request(type);
  request.append(reinterpret_cast<const char*>(&length), sizeof length).append(body);
  if (TEMP_FAILURE_RETRY(send(socket_.fd(), request.data(), request.size(), MSG_NOSIGNAL)) !=
      std::ssize(request)) {
    return absl::UnavailableError("PgBouncer does not accept commands");
  }
  std::string response;
  std::array<char, 16'384> bytes{};
  for (;;) {
    const ssize_t size = TEMP_FAILURE_RETRY(recv(socket_.fd(), bytes.data(), bytes.size(), 0));
    if (size <= 0) return absl::UnavailableError("PgBouncer does not respond");
    response.append(bytes.data(), static_cast<size_t>(size));
    if (auto rows = ParseConsoleResponse(response)) return *std::move(rows);
  }
}

}  // namespace hexad::launcher
