#include "servers/endpoint/server_sockets.h"

#include <netinet/in.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace hexad::endpoint {
namespace {

std::set<std::string> OpenFilesOfServer(pid_t server) {
  std::vector<pid_t> pids = ChildrenOfServer(server);
  pids.push_back(server);
  std::set<std::string> files;
  for (const pid_t pid : pids) {
    std::error_code exited;
    for (std::filesystem::directory_iterator at(absl::StrCat("/proc/", pid, "/fd"), exited), end;
         !exited && at != end; at.increment(exited)) {
      std::error_code closed;
      files.insert(std::filesystem::read_symlink(*at, closed));
    }
  }
  return files;
}

// /proc prints an address as one or four 32-bit words, in the machine's byte order.
bool IsLoopbackInProc(const std::string& address) {
  std::vector<uint32_t> words;
  for (const auto digits : absl::StrSplit(address, absl::ByLength(8))) {
    uint32_t word = 0;
    if (!absl::SimpleHexAtoi(digits, &word)) return false;
    words.push_back(ntohl(word));
  }
  if (words == std::vector<uint32_t>{0, 0, 0, 1}) return true;
  const bool is_mapped = words.size() == 4 && words[0] == 0 && words[1] == 0 && words[2] == 0xffff;
  return (words.size() == 1 || is_mapped) && words.back() >> 24 == IN_LOOPBACKNET;
}

}  // namespace

std::vector<pid_t> ChildrenOfServer(pid_t server) {
  std::vector<pid_t> children;
  std::ifstream list(absl::StrCat("/proc/", server, "/task/", server, "/children"));
  for (pid_t child = 0; list >> child;) children.push_back(child);
  return children;
}

std::vector<ServerSocket> ReadTcpSockets(pid_t server) {
  using Kind = ServerSocket::Kind;
  // Columns of /proc/net/tcp.
  constexpr size_t kLocalAddress = 1;
  constexpr size_t kState = 3;
  constexpr size_t kInode = 9;
  const std::set<std::string> files = OpenFilesOfServer(server);
  std::vector<ServerSocket> sockets;
  std::set<int> listening;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    for (std::string line; std::getline(table, line);) {
      const std::vector<std::string> row = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (row.size() <= kInode || !files.contains("socket:[" + row[kInode] + "]")) continue;
      const std::pair<std::string, std::string> local = absl::StrSplit(row[kLocalAddress], ':');
      const bool is_listening = row[kState] == "0A";
      const bool is_established = row[kState] == "01";
      int port = 0;
      if (!(is_listening || is_established) || !absl::SimpleHexAtoi(local.second, &port)) continue;
      if (is_listening) listening.insert(port);
      sockets.push_back({.kind = is_listening ? Kind::kListening : Kind::kAccepted,
                         .port = port,
                         .is_loopback = IsLoopbackInProc(local.first)});
    }
  }
  for (ServerSocket& socket : sockets) {
    if (!listening.contains(socket.port)) socket.kind = Kind::kOutbound;
  }
  return sockets;
}

std::vector<ServerSocket> ReadUnixSockets(pid_t server) {
  using Kind = ServerSocket::Kind;
  constexpr std::string_view kListeningFlags = "00010000";
  const std::set<std::string> files = OpenFilesOfServer(server);
  std::vector<ServerSocket> sockets;
  std::ifstream table("/proc/net/unix");
  for (std::string line; std::getline(table, line);) {
    std::istringstream row(line);
    std::string skipped;
    std::string flags;
    std::string inode;
    std::string path;
    row >> skipped >> skipped >> skipped >> flags >> skipped >> skipped >> inode >> std::ws;
    if (!std::getline(row, path) || !files.contains("socket:[" + inode + "]")) continue;
    sockets.push_back(
        {.kind = flags == kListeningFlags ? Kind::kListening : Kind::kAccepted, .path = path});
  }
  return sockets;
}

}  // namespace hexad::endpoint
