// A TCP forwarder that holds new connections until a backend is ready (docs/guides/replicas.md). One thread
// serves any number of volumes, each through an Endpoint. Both classes are thread-safe.
//
//   auto forwarder = Forwarder::Start();
//   Endpoint endpoint(**forwarder, {.is_postgres = true});
//   endpoint.Listen(Route::kWriter, "127.0.0.1:7081");
//   endpoint.Offer({.generation = 7, .address = "127.0.0.1:7123", .pids = {mount}});
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "servers/core/router.h"
#include "servers/endpoint/sockets.h"

namespace hexad::endpoint {

inline constexpr size_t kMaxWaitingInAll = 4096;

struct Backend {
  int index = kWriterIndex;
  uint64_t generation = 0;
  std::string address = {};  // HOST:PORT
  // Of its mount and its server, on this machine. Once one has exited or got SIGKILL, the backend is withdrawn before
  // another client is handed to it.
  std::vector<int> pids = {};
  std::string source = {};  // IP address to connect from, if it is of the backend's family

  bool operator==(const Backend&) const = default;
};

struct EndpointOptions {
  // Cancel requests to the reader address go to all backends.
  bool is_postgres = false;
  bool is_paused = false;  // at first
  // Runs after connecting to a backend and before any byte passes. False closes the client. It may
  // block, and runs on a thread of its own for each connection.
  std::function<bool()> guard = {};
  // The state's `activity` has become kPausing or kWaking. It must not block or call the Endpoint.
  std::function<void()> on_request = {};
  Duration wait_timeout = kWaitTimeout;
  size_t max_waiting = kMaxWaitingPerAddress;
  // Asked before bytes pass in either direction. False closes that session. It must not block or call
  // the Endpoint.
  std::function<bool()> may_pass = {};
  // A backend that accepts it gets the client's socket (process/socket_handover.h). Not with `may_pass`.
  bool hands_over = false;
  // Also clients whose user is unknown, because they are in another container or on another machine.
  bool admits_all_users = false;
};

class ForwarderLoop;

class Forwarder {
 public:
  // Also raises this process's limit on open files to its hard limit.
  static absl::StatusOr<std::unique_ptr<Forwarder>> Start(size_t max_waiting = kMaxWaitingInAll);
  explicit Forwarder(std::unique_ptr<ForwarderLoop> loop);
  ~Forwarder();  // REQUIRES: its endpoints were destroyed

  ForwarderLoop& loop() { return *loop_; }

 private:
  std::unique_ptr<ForwarderLoop> loop_;
};

// Each call has taken effect when it returns. Router describes the rules.
class Endpoint {
 public:
  Endpoint(Forwarder& forwarder, EndpointOptions options);
  ~Endpoint();  // closes its listeners and connections, and waits for running guards
  Endpoint(const Endpoint&) = delete;
  Endpoint& operator=(const Endpoint&) = delete;

  // Replaces the route's listener, unless that has this address. Returns the port, which the kernel
  // chooses for port 0. The host [::] includes IPv4. Connections stay open.
  absl::StatusOr<int> Listen(Route route, const std::string& address,
                             const ListenFunction& listen = ListenAt);
  void StopListening(Route route);

  // Resolves the host on the caller's thread. Repeating the current offer changes nothing.
  absl::Status Offer(const Backend& backend);
  void Withdraw(int index);
  void Remove(int index);
  void SetRetired(int index, bool is_retired);
  void SetScaledToZero(bool is_zero);
  void SetDrainTimeout(Duration timeout);
  void SetReplicaWait(Duration wait);
  void RequireGeneration(uint64_t generation);

  void SetPauseAfter(Duration idle);  // zero: never
  void NotePaused();
  void NoteRunning();
  void NoteObjection();

  EndpointState state() const;

 private:
  ForwarderLoop& loop_;
  const uint64_t id_;
};

}  // namespace hexad::endpoint
