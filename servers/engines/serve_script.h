// The shell script that runs in a volume's mount, prepares the data and becomes the server.
//
// It runs in the volume's directory ENGINE/ (docs/reference/formats.md, Server volumes) and calls these
// functions of Engine::script in this order. A crash can repeat any of them.
//
//   find_programs       always: sets $version, and refuses data of an unusable version
//   make_data DIR       there is no data yet
//   adopt_data          the user copied the data into the volume
//   leave_parent        the first start of a clone
//   change_option NAME  the option was added, changed, repeated or removed since the last start
//   prepare             always: writes the configuration, and removes what a crash left
//   leave_history       the first start after a backtrack; $backtracks says how many it missed
//   upgrade_data        with Serving::upgrade_version (scripts/maintenance.sh)
//   run_sql_file FILE   for each of Serving::init_scripts that has not run on this data
//   serve               always: ends with `become`
//
// scripts/options.sh and scripts/logins.sh list further functions.
// library.sh's find_version also calls default_programs and read_version.
// With Serving::replica it calls only serve_replica (scripts/*_replica.sh).
//
// The recipe also sets two lists: $data_files, name patterns that identify the engine's data, and
// $temporary_links, the symbolic links in data/ that it points to $temporary.
//
// With Serving::secrets_dir, $access is the server's path to its AccessDir, and $password_hash and
// $token_hash are the passwords of the superuser and of $supervisor. Otherwise $access is empty.
//
// It is a script because the server's user may not be able to reach Hexad's programs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "servers/engines/engine.h"

namespace hexad::servers {

// Where a read replica streams from.
struct ReplicaSource {
  std::string host = {};
  int port = 0;
  // For PostgreSQL.
  std::string user = {};
  std::string password = {};
  std::string slot = {};
  std::string settings = {};  // for Redis: lines of its configuration
};

// As in control::ShardSpec.
struct ShardPlace {
  int index = 0;  // 0: the server is no shard
  int count = 0;
  uint64_t group_id = 0;
  int bus_port = 0;
  std::string host = {};                    // to announce to clients
  std::vector<std::string> addresses = {};  // IP:PORT@BUS_PORT of each shard; "-" if it is unknown
};

struct Serving {
  std::string volume;
  // The server runs as this user; empty: as whoever runs the script, who then is not root.
  std::string user;
  // Two absolute paths outside the volume, neither inside the other, used by one mount at a time.
  std::string temporary;   // an empty directory for the server's temporary files
  std::string recipe_dir;  // for the script, its input and its reports; created with mode 700
  int port = 0;
  // Of a primary. It is set with any endpoint, because replicas can then be added without a restart.
  std::optional<int> replicas = {};
  std::optional<ReplicaSource> replica = {};  // if this server is one
  std::vector<std::string> options = {};      // all saved options, secrets included
  // With tls.crt, tls.key, ca.crt and password: the server listens on all addresses, and requires TLS
  // and a password, whatever its options and its volume say. Empty: it listens on loopback.
  std::string secrets_dir = {};
  bool has_pool = false;  // pool_access.h
  // Its clients come through other hosts' endpoints, so it sees only their addresses.
  bool has_public_endpoint = false;
  std::vector<std::string> program_dirs = {};  // searched in this order, before Debian's
  std::string upgrade_version = {};            // as in control::UpgradeSpec
  uint64_t upgrade_lsn = 0;
  std::vector<std::string> init_scripts = {};  // SQL that must have run on the data, in this order
  ShardPlace shard = {};
  // Or "check" or "reload" (scripts/options.sh), or "save-logins" (scripts/logins.sh).
  std::string task = "serve";
  int public_port = 0;  // of a local primary that has an endpoint
  // Of a local cluster. The task "serve" then inherits a ServerFilter as descriptors 3 to 6.
  std::string users_dir = {};
};

// The script's exit code when it refuses to start the server. See RecipeRefusal.
inline constexpr int kRefusesData = 78;

// Where root's servers see the volume and their temporary files. In a mount namespace of its own each
// server has its own there. A cluster's folder would not do: it may lie where only root can go.
inline constexpr char kServerFolder[] = "/run/hexad/volume";
inline constexpr char kServerTemporary[] = "/run/hexad/temporary";

// Writes the script for one start, and returns the command that runs it in a fixed environment. The
// command contains no option. FAILED_PRECONDITION if a saved option or a secret is unusable.
// REQUIRES: hexad-mount runs it, with --private, --serves and --lineage-file LineageFile().
absl::StatusOr<std::vector<std::string>> CommandToServe(const Engine& engine,
                                                        const Serving& serving);
std::string LineageFile(const std::string& recipe_dir);

// Whether a setting that the server stored may override one of the options `words`. `root` is the
// mounted volume; true if it cannot be read.
bool MayBeOverridden(const Engine& engine, const std::vector<std::string>& words,
                     const std::string& root);
// Makes the next start apply these saved options again. Without words, cancels that.
// REQUIRES: the caller restarts the server, or a later start would undo newer settings.
absl::Status RepeatOptions(const Engine& engine, const std::vector<std::string>& words,
                           const std::string& recipe_dir);

// Whether the data of the last start came from an import, and so has its own accounts.
bool ServesImportedData(const std::string& recipe_dir);
// The next step after the server itself exited during startup.
std::string NextAfterFailedStart(const Engine& engine, const std::string& volume,
                                 bool uses_reserve);
// Why the last start was refused, with the next command (FAILED_PRECONDITION); OK if it was not.
absl::Status RecipeRefusal(const Engine& engine, const Serving& serving);
// What the user should know about the last start, such as a subscription that it disabled.
std::vector<std::string> RecipeNotices(const std::string& recipe_dir);

}  // namespace hexad::servers
