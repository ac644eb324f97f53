// What PostgreSQL's recipe prepares for a pool, so that the pool admits only the server's own clients.
//
// The pool logs in as kPoolRole, to look up each client's role and password. A local server's
// pg_hba.conf is the user's, so each start translates it for the pool. On hosts it is fixed.
// The directories are those of Serving.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace hexad::servers {

inline constexpr char kPoolRole[] = "hexad_pool";
// Its value changes whenever pg_hba.conf does, apart from comments and Unix sockets.
inline constexpr char kHbaChecksumSql[] =
    "(SELECT encode(sha256(textsend(string_agg(ROW(type, database, user_name, address, netmask, "
    "auth_method)::text, '' ORDER BY line_number))), 'hex') FROM pg_hba_file_rules "
    "WHERE type IN ('host', 'hostnossl', 'hostnogssenc'))";

// Of kPoolRole. On hosts it is derived from the server's password, which all of them have.
absl::StatusOr<std::string> ReadPoolPassword(const std::string& recipe_dir,
                                             const std::string& secrets_dir);

struct PoolRules {
  std::string checksum;  // of the pg_hba.conf that they came from
  std::string lines;     // in its syntax
};
// Of a local server's last start. Empty before the first.
PoolRules ReadPoolRules(const std::string& recipe_dir);

// Shell variables and the function prepare_pool, for PostgreSQL's recipe with a pool and without.
absl::StatusOr<std::string> PoolScript(const std::string& recipe_dir,
                                       const std::string& secrets_dir);
std::string NoPoolScript();

}  // namespace hexad::servers
