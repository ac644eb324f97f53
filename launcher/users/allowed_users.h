// hexad up --allow-users, and what status reports about it (process/users/user_filter.h).
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "process/messages/explain.h"

namespace hexad::launcher {

inline std::string UsersDir(const std::string& cluster_dir) { return cluster_dir + "/users"; }
// KEY=VALUE, for process::StartUserFilterFromEnvironment.
std::string UsersDirSetting(const std::string& cluster_dir);

// Those who may connect to the databases, besides the owner.
struct AllowedUsers {
  bool all = false;
  std::set<uid_t> ids = {};

  // A list of names and ids, "all" or "none". An unknown name is wrong usage.
  static absl::StatusOr<AllowedUsers> Parse(const std::string& list);
  static AllowedUsers Load(const std::string& cluster_dir);
  // A crash may leave a part of the change. REQUIRES: the cluster's lock.
  absl::Status Save(const std::string& cluster_dir) const;

  std::vector<std::string> Names() const;  // as Parse takes them; empty for none
  std::string Describe() const;            // for a message; likewise
};

// Fails if the kernel cannot identify users, unless all are allowed.
absl::Status CheckUsersCanBeFiltered(const AllowedUsers& allowed);

struct RefusedUser {
  std::string user;  // empty if it is unknown
  int port = 0;      // 0 for a Unix socket
  int64_t time_s = 0;
  process::Problem story;
};
// Those of the last day who would be refused again.
std::vector<RefusedUser> RefusedUsers(const std::string& cluster_dir);

}  // namespace hexad::launcher
