// The SQL endpoint: PostgreSQL's protocol on a TCP port, for the volumes that this process has
// open. A database's name is its volume's; "main@LSN" is that volume as of then, read-only.
//
// A few threads run whatever sessions have something to do, on half of the cores; an idle connection
// is a socket and a few buffers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "compute/pages/replica_hooks.h"
#include "compute/sql/catalogue/volume_functions.h"
#include "compute/sql/wire/passwords.h"

namespace hexad::compute::sql {

// How SQLite knows the volumes of this process.
inline constexpr char kVfsName[] = "hexad";

struct ServerOptions {
  std::string listen = "127.0.0.1:0";
  // nullptr: trust. Whoever reaches the port is let in, so that may be on loopback only.
  std::shared_ptr<const Passwords> passwords = nullptr;
  int runners = 0;   // threads that run statements at the same time; 0: for half of the cores
  int threads = 16;  // of each runner and those who take over from it: so many may be kept waiting
  size_t max_connections = 2'000;
  MakeClone clone = nullptr;  // of hexad_clone(); without it there are no clones
  Duration place_timeout = Duration::Seconds(60);  // how long a statement waits to be the writer
  // How long the writer may say nothing, and take nothing, while others wait for its place.
  Duration silent_writer_timeout = Duration::Seconds(30);
  int64_t large_values = 0;  // bytes that statements may hold in them; 0: half of the memory
  ReplicaHooks replicas = {};
};

// NOT_FOUND: no such volume is open here; UNAVAILABLE: it is being opened.
using FindVolume = std::function<absl::StatusOr<std::shared_ptr<Volume>>(const std::string& name)>;

// Thread-safe.
class Server {
 public:
  // INVALID_ARGUMENT, UNAVAILABLE (the port is in use). One per process: SQLite has one list of
  // VFSs.
  static absl::StatusOr<std::unique_ptr<Server>> Start(const ServerOptions& options,
                                                       FindVolume find);
  virtual ~Server() = default;  // ends its connections

  virtual int port() const = 0;
  virtual size_t connections() const = 0;
  // Closes every connection, so that clients look for the new writer. It goes on listening.
  virtual void EndSessions() = 0;
  // Gives back what sessions that have ended have left. To be called now and then.
  virtual void Tidy() = 0;
};

}  // namespace hexad::compute::sql
