#include "servers/pool/pool_config.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/pool_access.h"
#include "topology/address.h"

namespace hexad::servers {
namespace {

// The query repeats the checks of a login, which an open server connection would skip. The endpoint
// holds a connection for 60 s. DISCARD ALL after each transaction keeps a client's settings, locks and
// prepared statements from the next one.
constexpr char kPoolSettings[] = R"ini([databases]
* = host=$0 port=$1 auth_user=$2
[pgbouncer]
unix_socket_dir =
admin_users = $2
auth_type = hba
auth_hba_file = hba.conf
auth_file = users.txt
pool_mode = transaction
server_reset_query_always = 1
default_pool_size = $5
$6max_client_conn = 2000
ignore_startup_parameters = extra_float_digits
server_lifetime = $3
server_idle_timeout = $4
server_login_retry = 0.1
server_connect_timeout = 60
query_wait_timeout = 65
autodb_idle_timeout = 60
log_connections = 0
log_disconnections = 0
log_stats = 0
auth_query = SELECT rolname, CASE WHEN rolvaliduntil < now() THEN NULL ELSE rolpassword END )ini"
                                 "FROM pg_authid r, pg_database d "
                                 "WHERE rolname = $$1 AND datname = current_database() "
                                 "AND rolcanlogin AND datallowconn AND (rolsuper OR "
                                 "rolconnlimit <> 0 AND datconnlimit <> 0 AND "
                                 "has_database_privilege(r.oid, d.oid, 'CONNECT'))";

constexpr char kPoolTlsSettings[] = R"ini(
client_tls_sslmode = require
client_tls_cert_file = tls.crt
client_tls_key_file = tls.key
client_tls_ciphers = HIGH:!aNULL
server_tls_sslmode = verify-ca
server_tls_ca_file = ca.crt
)ini";

// The only Unix socket is the console's, in the pool's private directory.
constexpr char kPoolOwnRules[] = R"hba(local pgbouncer $0 trust
host pgbouncer all 0.0.0.0/0 reject
host pgbouncer all ::/0 reject
host all $0 0.0.0.0/0 reject
host all $0 ::/0 reject
)hba";

constexpr char kPoolRulesOnHosts[] = R"hba(hostssl all all 0.0.0.0/0 scram-sha-256
hostssl all all ::/0 scram-sha-256
)hba";

}  // namespace

std::string PoolOptions::UpstreamHost() const {
  const bool is_wildcard = host == "[::]" || host == "0.0.0.0";
  return is_wildcard ? "127.0.0.1" : topology::HostPort{host, 0}.BareHost();
}

process::Millis PoolIdleTimeout(int64_t pause_after_ms) {
  if (pause_after_ms == 0) return process::Millis(60'000);
  return std::clamp(process::Millis(pause_after_ms / 2), process::Millis(100),
                    process::Millis(10'000));
}

PoolFiles MakePoolFiles(const PoolOptions& options, const std::string& password,
                        const PoolTuning& tuning) {
  PoolFiles files = {{"users.txt", absl::StrCat("\"", kPoolRole, "\" \"", password, "\"\n")},
                     {"hba.conf", absl::Substitute(kPoolOwnRules, kPoolRole)}};
  std::string& settings = files[kPoolConfigFile];
  settings = absl::Substitute(
      kPoolSettings, options.UpstreamHost(), options.upstream_port, kPoolRole,
      kServerLifetimeSeconds, std::chrono::duration<double>(tuning.idle_timeout).count(),
      tuning.size, tuning.tracks_statements ? "max_prepared_statements = 200\n" : "");
  const std::string& secrets = options.serving.secrets_dir;
  if (secrets.empty()) {
    // After a change of pg_hba.conf our copy could be laxer, so it then admits nobody.
    const PoolRules rules = ReadPoolRules(options.serving.recipe_dir);
    absl::StrAppend(&settings, " AND ", kHbaChecksumSql, " = '", rules.checksum, "'\n");
    files["hba.conf"] += rules.lines;
    return files;
  }
  settings += kPoolTlsSettings;
  files["hba.conf"] += kPoolRulesOnHosts;
  for (const char* name : {"ca.crt", "tls.crt", "tls.key"}) {
    files[name] = hexad::process::ReadFile(absl::StrCat(secrets, "/", name)).value_or("");
  }
  return files;
}

absl::Status WritePoolFiles(const PoolFiles& files, const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::create_directories(directory, error);
  if (!error) fs::permissions(directory, fs::perms(0755), error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot write to " + directory);
  const auto ignore_umask = [&](const std::string& draft) {
    fs::permissions(draft, fs::perms(0644), error);
    return absl::ErrnoToStatus(error.value(), "cannot write to " + directory);
  };
  for (const auto& [name, text] : files) {
    RETURN_IF_ERROR(process::WriteFileAtomically(fs::path(directory) / name, text,
                                                 {.sync = false, .prepare = ignore_umask}));
  }
  return absl::OkStatus();
}

}  // namespace hexad::servers
