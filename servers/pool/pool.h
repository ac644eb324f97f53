// Debian's PgBouncer in transaction mode, in front of one address of an endpoint. Thread-safe.
//
// The Pool owns the public socket and hands it to PgBouncer, as systemd would. So PgBouncer runs only
// while it has clients or server connections, and new clients wait while it restarts. It dies with us.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "process/machine/identity.h"
#include "servers/endpoint/sockets.h"
#include "servers/pool/pool_config.h"
#include "servers/pool/pool_console.h"
#include "servers/pool/server_capacity.h"

namespace hexad::servers {

// How long a planned stop waits for the server's sessions. A pool closes each after its transaction.
// Without one, this only lets a login finish that was just forwarded.
constexpr process::Millis DrainTimeout(bool has_pool) {
  return process::Millis(has_pool ? 5'000 : 250);
}

absl::Status CheckPoolInstalled();

struct PoolState {
  uint32_t waiting = 0;       // clients, for a server connection
  absl::Status problem = {};  // of the last few seconds
  bool is_running = false;    // PgBouncer, which may have idle clients
};

class Pool {
 public:
  static absl::StatusOr<std::unique_ptr<Pool>> Start(PoolOptions options);
  Pool(PoolOptions options, endpoint::Socket listener, endpoint::Socket wake);
  ~Pool();  // disconnects its clients
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  // While it drains, each server connection is closed after its transaction. The caller must hold new
  // ones, so that clients wait. This replaces PAUSE, which aborts a server login in progress; PgBouncer
  // then takes the server for broken, and disconnects clients.
  void SetDraining(bool is_draining);
  void Tune(int size, int64_t pause_after_ms);

  const PoolOptions& options() const { return options_; }
  PoolState state() const;

 private:
  absl::StatusOr<std::string> ReadPassword() const;
  void Wake() const;
  void Run();
  absl::Status Launch();
  absl::Status Watch(const process::ProcessIdentity& process);
  absl::StatusOr<bool> UpdateFiles();  // true if one has changed
  void Count(const ConsoleRows& pools);
  absl::Status CheckCapacity(const ConsoleRows& pools);
  absl::Status RejectStuckLogins(const ConsoleRows& pools);
  absl::StatusOr<bool> IsUnused();
  absl::Status StopIfUnused(const process::ProcessIdentity& process);
  void Kill();

  const PoolOptions options_;
  const endpoint::Socket listener_;
  const endpoint::Socket wake_;  // an eventfd

  mutable absl::Mutex mutex_;
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  PoolTuning tuning_ ABSL_GUARDED_BY(mutex_);
  // Read around each restart, because a changed password reaches the server only then.
  absl::StatusOr<std::string> password_ ABSL_GUARDED_BY(mutex_) = ReadPassword();
  PoolState state_ ABSL_GUARDED_BY(mutex_);
  process::Millis problem_until_ ABSL_GUARDED_BY(mutex_){};

  // Only for the thread.
  std::optional<process::ProcessIdentity> process_;
  PoolConsole console_{options_.directory};
  PoolFiles files_;
  bool has_short_lifetime_ = false;  // as set in the running PgBouncer
  bool tracks_statements_ = false;
  ServerCapacity capacity_;
  process::Millis responded_{};
  process::Millis used_{};
  std::map<std::string, int> failed_logins_;  // observations, by database

  std::thread thread_;
};

}  // namespace hexad::servers
