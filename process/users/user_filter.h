// Decides which users of this machine may connect to a local cluster (docs/guides/security.md).
//
// Root, the process's own user and the owner of the cluster's directory may connect to everything.
// Each empty file in the cluster's users/ admits more to the databases, from the next connection on:
//
//   allowed-UID, allowed-all   by hexad up --allow-users
//   server-UID                 a database server of this cluster runs as that user
//
// Passwords were rejected: they would change every printed address, and show in `ps`.
//
// This file, refusals.h and peer_user.h are also part of hexad-user-filter.so, and use no Abseil.
#pragma once

#include <sys/socket.h>
#include <sys/types.h>

#include <optional>

#include "process/users/refusals.h"

namespace hexad::process {

inline constexpr char kAllowedPrefix[] = "allowed-";
inline constexpr char kAllowedAll[] = "allowed-all";
inline constexpr char kServerUserPrefix[] = "server-";
inline constexpr char kRefusalsFile[] = "refusals";

// It owns none of its descriptors. Thread-safe.
struct UserFilter {
  int directory = -1;  // users/
  int refusals = -1;
  int diag = -1;  // of OpenSocketDiag
  // Without it nobody can be told from the owner, so allowed-all must open the storage too.
  bool has_sock_diag = true;

  bool AllowsAll() const;
  bool Admits(uid_t user, Service service) const;
  // Returns the peer's user if it is refused, and records that. The caller must not read from it.
  std::optional<uid_t> RefusedUser(int connection, Service service) const;
  // accept4() without the refused connections. A blocking listener must not wait for the next one,
  // so it returns a socket that is at its end instead: an error would make PostgreSQL log and sleep.
  int Accept(Service service, int listener, sockaddr* address, socklen_t* size, int flags) const;
};

}  // namespace hexad::process
