// The UserFilter of this process. Only the processes of a local cluster have one.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "process/unique_fd.h"
#include "process/users/user_filter.h"

namespace hexad::process {

// The launcher sets it to the cluster's users/.
inline constexpr char kUsersDirVariable[] = "HEXAD_USERS_DIR";

absl::Status CreateUsersDir(const std::string& users_dir);
// Creates an empty file there, unless it exists.
absl::Status AddUsersEntry(const std::string& users_dir, const std::string& name);

struct UserFilterFiles {
  UniqueFd directory;
  UniqueFd refusals;
  UniqueFd diag;

  // Creates what is missing.
  static absl::StatusOr<UserFilterFiles> Open(const std::string& users_dir);
  UserFilter filter() const { return {directory.get(), refusals.get(), diag.get()}; }
};

// Whether the kernel names the user of a loopback connection.
absl::Status CheckKernelNamesPeers();

// Where the kernel cannot name users it fails, unless all are allowed.
// REQUIRES: the process does not listen yet, and has not entered a user namespace of its own.
absl::Status StartUserFilter(const std::string& users_dir);
// For kUsersDirVariable, if that is set, and removes the variable. REQUIRES: there is one thread.
absl::Status StartUserFilterFromEnvironment();

// Null if there is none.
const UserFilter* OwnUserFilter();
// Returns the user of a database's client if it is refused: see SendRefusal.
std::optional<uid_t> RefusedClient(int connection);

}  // namespace hexad::process
