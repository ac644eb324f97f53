// How Hexad logs in to a server on hosts as its superuser.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "process/status_macros.h"
#include "servers/engines/server_secrets.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

// Adds the password and the authority that are in `secrets_dir`.
inline absl::StatusOr<PrimaryAccess> WithHostLogin(PrimaryAccess access,
                                                   const std::string& secrets_dir) {
  ASSIGN_OR_RETURN(access.password, ReadServerPassword(secrets_dir));
  access.authority = secrets_dir + "/ca.crt";
  return access;
}

}  // namespace hexad::servers
