// The user of stock servers and pools. In a local cluster, they also get hexad-user-filter.so
// (process/users/preload.cc).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/unique_fd.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

// Empty unless this process is root. Without its package's user, a server gets an account of its
// own. Many other programs run as nobody, and would share its key, its data and its local access.
std::string ServerUser(const Engine& engine);
// Creates that account of its own if `user` names it.
absl::Status EnsureServerAccount(const std::string& user);

// The descriptors for one start. They are opened here, outside the server's user namespace.
class ServerFilter {
 public:
  // Also admits the server's user to the databases.
  // It does nothing, and has no descriptors, without Serving::users_dir.
  static absl::StatusOr<ServerFilter> Prepare(const Serving& serving);

  // For SpawnOptions::sockets: `first`, and then the library and its filter's descriptors.
  std::vector<int> After(std::vector<int> first = {}) const;

 private:
  std::vector<process::UniqueFd> files_;
};

}  // namespace hexad::servers
