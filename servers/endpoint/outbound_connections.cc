#include "servers/endpoint/outbound_connections.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace hexad::endpoint {
namespace {

void AddOpenFiles(pid_t pid, std::set<std::string>& files) {
  std::error_code exited;
  for (std::filesystem::directory_iterator at(absl::StrCat("/proc/", pid, "/fd"), exited), end;
       !exited && at != end; at.increment(exited)) {
    std::error_code closed;
    files.insert(std::filesystem::read_symlink(*at, closed));
  }
}

}  // namespace

bool HasOutboundConnection(pid_t server) {
  // Columns of /proc/net/tcp.
  constexpr size_t kLocalAddress = 1;
  constexpr size_t kState = 3;
  constexpr size_t kInode = 9;
  std::set<std::string> files;
  AddOpenFiles(server, files);
  std::ifstream children(absl::StrCat("/proc/", server, "/task/", server, "/children"));
  for (pid_t child = 0; children >> child;) AddOpenFiles(child, files);
  std::set<std::string> listening;  // local ports
  std::set<std::string> established;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(path);
    for (std::string line; std::getline(table, line);) {
      const std::vector<std::string> row = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (row.size() <= kInode || !files.contains("socket:[" + row[kInode] + "]")) continue;
      const std::string port = row[kLocalAddress].substr(row[kLocalAddress].find(':') + 1);
      if (row[kState] == "0A") listening.insert(port);
      if (row[kState] == "01") established.insert(port);
    }
  }
  return !std::ranges::includes(listening, established);
}

}  // namespace hexad::endpoint
