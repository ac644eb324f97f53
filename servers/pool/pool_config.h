// PgBouncer's configuration files (docs/guides/replicas.md, Connection pool).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "process/wait.h"
#include "servers/endpoint/sockets.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

inline constexpr char kPoolConfigFile[] = "pgbouncer.ini";
inline constexpr int kServerLifetimeSeconds = 3'600;

struct PoolOptions {
  std::string host = "127.0.0.1";  // an IP address to listen on; IPv6 in brackets
  int port = 0;
  int upstream_port = 0;  // of the endpoint, which listens on the same host
  // Its user runs PgBouncer. With a secrets_dir, both sides require TLS and a password.
  Serving serving = {};
  std::string directory = {};  // private to this pool; created if needed
  std::string log = {};
  endpoint::ListenFunction listen = endpoint::ListenAt;

  std::string UpstreamHost() const;
};

// Idle server connections keep a server from pausing, so they are closed sooner then.
process::Millis PoolIdleTimeout(int64_t pause_after_ms);

// What can change while the pool has clients.
struct PoolTuning {
  int size = 1;
  process::Millis idle_timeout = PoolIdleTimeout(0);
  bool tracks_statements = false;  // PgBouncer prepares a client's statements again where needed
};

using PoolFiles = std::map<std::string, std::string>;  // by name
PoolFiles MakePoolFiles(const PoolOptions& options, const std::string& password,
                        const PoolTuning& tuning);
// Only root and a process that starts in `directory` can read them, if its parent is private.
absl::Status WritePoolFiles(const PoolFiles& files, const std::string& directory);

}  // namespace hexad::servers
