// The files that a server with Serving::secrets_dir needs outside its volume, in Serving::recipe_dir.
// They are rewritten at each start.
//
//   access/          the server's user can read it, but not change it
//     tls.pem        certificate and key in one file, so that one rename replaces both
//     socket         a link to the server's Unix socket in run/; the recipe adds it, and its rules
//     run/           belongs to the server's user
//   token            the random password of kSupervisorAccount
//   certificate      the tls.pem that the server is known to have loaded
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace hexad::servers {

// In MariaDB and Redis. Probes and renewals do not depend on the superuser's password.
inline constexpr char kSupervisorAccount[] = "hexad-supervisor";
// The server's path to access/. It inherits the descriptor, because its user cannot enter the parent
// directories. The path is also short enough for a Unix socket, and needs no quoting.
inline constexpr char kAccessPath[] = "/proc/self/fd/9";

class AccessDir {
 public:
  // As in Serving.
  AccessDir(std::string recipe_dir, std::string user)
      : recipe_dir_(std::move(recipe_dir)), user_(std::move(user)) {}

  std::string path() const { return recipe_dir_ + "/access"; }

  // Returns the new token. REQUIRES: no server uses the directory.
  absl::StatusOr<std::string> Create(const std::string& pem) const;
  absl::StatusOr<std::string> ReadToken() const;

  absl::Status InstallCertificate(const std::string& pem) const;
  absl::Status MarkLoaded(const std::string& pem) const;
  bool IsLoaded(const std::string& pem) const;

 private:
  std::string recipe_dir_;
  std::string user_;
};

}  // namespace hexad::servers
