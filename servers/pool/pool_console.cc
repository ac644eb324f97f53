#include "servers/pool/pool_console.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/sockets.h"
#include "servers/engines/pool_access.h"

namespace hexad::servers {
namespace {

constexpr char kConsoleSocket[] = "/console";
constexpr process::SocketOptions kConsoleOptions{.timeout = std::chrono::seconds(1)};

}  // namespace

absl::StatusOr<process::UniqueFd> PoolConsole::Listen(const std::string& directory) {
  const std::string path = directory + kConsoleSocket;
  process::UniqueFd console = process::BindUnix(path, kConsoleOptions);
  if (!console.is_open()) return absl::ErrnoToStatus(errno, "cannot open " + path);
  if (listen(console.get(), SOMAXCONN) == 0) return console;
  return absl::ErrnoToStatus(errno, "cannot listen on " + path);
}

PoolConsole::PoolConsole(std::string directory) : directory_(std::move(directory)) {}

absl::Status PoolConsole::Connect() {
  if (socket_.is_open()) return absl::OkStatus();
  const std::string path = directory_ + kConsoleSocket;
  socket_ = process::ConnectUnix(path, kConsoleOptions);
  if (!socket_.is_open()) return absl::ErrnoToStatus(errno, "cannot open " + path);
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
  if (TEMP_FAILURE_RETRY(send(socket_.get(), request.data(), request.size(), MSG_NOSIGNAL)) !=
      std::ssize(request)) {
    return absl::UnavailableError("PgBouncer does not accept commands");
  }
  std::string response;
  std::array<char, 16'384> bytes{};
  for (;;) {
    const ssize_t size = TEMP_FAILURE_RETRY(recv(socket_.get(), bytes.data(), bytes.size(), 0));
    if (size <= 0) return absl::UnavailableError("PgBouncer does not respond");
    response.append(bytes.data(), static_cast<size_t>(size));
    if (auto rows = ParseConsoleResponse(response)) return *std::move(rows);
  }
}

}  // namespace hexad::servers
