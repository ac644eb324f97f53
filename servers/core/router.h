// The decisions of one volume's endpoint (docs/guides/replicas.md): which client goes to which backend, waits,
// times out or is refused, and when the server pauses and wakes. Inputs record what happened; Step
// decides. Every accepted client is forwarded at most once, so nothing is ever sent twice.
//
//   client:  waiting -> connecting -> [connected -> checking] -> cleared -> forwarded
//               ^------ refused connect, or the backend was withdrawn -----/
//
//   server:  kRunning -idle-> kPausing -NotePaused-> kPaused -a client waits-> kWaking
//               ^---------------------------- NoteRunning ------------------------/
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "quorum/base/instant.h"

namespace hexad::endpoint {

using ClientId = uint64_t;  // rises with the time of arrival

enum class Route : uint8_t { kWriter, kReader };

// kPausing asks the owner to stop the server, and kWaking to start it.
enum class Activity : uint8_t { kRunning, kPausing, kPaused, kWaking };

inline constexpr int kWriterIndex = 0;  // replicas count from 1
inline constexpr size_t kMaxWaitingPerAddress = 1024;
inline constexpr Duration kWaitTimeout = Duration::Seconds(60);

struct RouterOptions {
  bool is_guarded = false;  // no byte passes until a check, begun after connecting, has succeeded
  Duration wait_timeout = kWaitTimeout;
  size_t max_waiting = kMaxWaitingPerAddress;
};

struct EndpointState {
  Activity activity = Activity::kRunning;
  std::optional<uint64_t> writer_generation = {};  // nothing: no writer is offered
  std::vector<int> replicas = {};                  // that get new clients
  uint32_t clients = 0;                            // forwarded or waiting
  uint32_t waiting = 0;
  uint32_t writer_sessions = 0;
  uint32_t fallbacks = 0;    // those of them that are readers
  uint32_t draining = 0;     // sessions of withdrawn replicas
  Duration unused_for = {};  // kPausing: how long it has had no client, across objections
  uint32_t readers = 0;      // clients of the reader address that wait, fell back or use a replica
  std::vector<int> drained = {};       // retired replicas without a client
  std::map<int, uint32_t> loads = {};  // of each backend; Endpoint fills it from its LoadMeters
  // Since the start.
  uint64_t accepted = 0;
  uint64_t held = 0;  // found no backend on arrival
  uint64_t refused = 0;
  uint64_t timed_out = 0;
  uint64_t wakes = 0;
  uint64_t accepted_readers = 0;
};

class Router {
 public:
  struct Effect {
    enum class Kind : uint8_t {
      kConnect,  // answered by Connected or ConnectFailed
      kCheck,    // answered by Checked
      kAbandon,  // close the backend's socket, and drop the answer that is due
      kForward,
      kClose,  // the router has forgotten this client
    };
    Kind kind;
    ClientId client;
    int backend = kWriterIndex;  // of kConnect
  };

  static constexpr Duration kRetryDelay = Duration::Millis(20);
  static constexpr Duration kConnectTimeout = Duration::Seconds(3);
  // Readers that fell back to the writer are closed once a replica has served for this long.
  static constexpr Duration kFallbackGrace = Duration::Seconds(15);

  explicit Router(const RouterOptions& options) : options_(options) {}

  // False if it is refused. `has_room`: the limit of the whole process allows another waiting client.
  bool Arrive(ClientId id, Route route, bool has_room, Instant now);
  void NoteRefused() { ++totals_.refused; }  // for lack of descriptors
  void Leave(ClientId id);
  void Connected(ClientId id);
  void ConnectFailed(ClientId id, Instant now);
  void Checked(ClientId id, bool passed);

  // Replaces the backend of this index. A writer's generation also counts as RequireGeneration.
  void Offer(int index, uint64_t generation);
  // It gets no new client. A replica's sessions are closed after the drain timeout. The writer's stay.
  void Withdraw(int index);
  void Remove(int index);  // withdraws it, and closes its sessions at once
  // A retired replica gets no new client, and keeps its sessions. A new offer is not retired.
  void SetRetired(int index, bool is_retired);
  // While no replica is wanted, a reader begins the wait for one anew. Those that then go to the writer
  // stay there, because closing them would fail queries although nothing is broken.
  void SetScaledToZero(bool is_zero) { is_scaled_to_zero_ = is_zero; }
  void SetDrainTimeout(Duration timeout) { drain_timeout_ = timeout; }
  // Replicas start after their primary, and a session never moves. So for this long after a writer is
  // offered or the last replica is withdrawn, readers wait for a replica instead of going to the writer.
  void SetReplicaWait(Duration wait) { replica_wait_ = wait; }
  // Withdraws older replicas. Newer ones get no client yet.
  void RequireGeneration(uint64_t generation);

  void SetPauseAfter(Duration idle) { pause_after_ = idle; }  // zero: never
  void NotePaused();                                          // no backend runs
  void NoteRunning();    // the server was started, or was not stopped after all
  void NoteObjection();  // like NoteRunning, but the server is known to have had no client

  // Call it after any input and at NextDeadline, and execute all effects before the next input.
  std::vector<Effect> Step(Instant now);
  Instant NextDeadline() const { return next_deadline_; }

  EndpointState state() const;
  Activity activity() const { return activity_; }
  size_t waiting() const { return pending_.size(); }
  void CheckInvariants() const;

 private:
  enum class Phase : uint8_t { kWaiting, kConnecting, kConnected, kChecking, kCleared, kRejected };

  struct Backend {
    uint64_t offer = 0;  // tells it from earlier backends of its index
    uint64_t generation = 0;
    uint32_t clients = 0;
    uint32_t connecting = 0;
    // Set from a failed connect to the next success. Only one client tries meanwhile.
    std::optional<Instant> retry_at = {};
    bool is_retired = false;
  };
  struct Target {
    int index = kWriterIndex;
    uint64_t offer = 0;
  };
  struct Pending {
    Route route;
    Instant deadline;
    Phase phase = Phase::kWaiting;
    Target target = {};  // unless it is waiting
    Instant connect_by = {};
    bool was_held = false;
    bool may_stay_on_writer = false;
  };

  Backend* Find(const Target& target);  // null if it was withdrawn or replaced
  bool TakesClients(int index, const Backend& backend) const;
  std::optional<int> Choose(Route route, Instant now) const;
  void Detach(Pending& client);
  void TrackReplicas(Instant now);
  void CloseFallbacks(Instant now, std::vector<Effect>& effects);
  void DrainSessions(Instant now, std::vector<Effect>& effects);
  // Returns whether the client is still pending.
  bool Advance(ClientId id, Pending& client, Instant now, std::vector<Effect>& effects);
  void Dispatch(ClientId id, Pending& client, Instant now, std::vector<Effect>& effects);
  void StepActivity(Instant now);

  const RouterOptions options_;
  std::map<int, Backend> backends_;
  std::map<ClientId, Pending> pending_;
  std::map<ClientId, Target> sessions_;
  std::map<ClientId, Instant> close_at_;  // of some sessions
  Duration drain_timeout_;
  Duration replica_wait_;
  std::optional<Instant> wait_began_;     // the next Step sets it, if it is empty
  bool had_replica_ = false;              // at the last Step
  std::optional<Instant> replica_since_;  // while one accepts connections
  std::set<ClientId> fallbacks_;          // the sessions of readers on the writer
  bool is_scaled_to_zero_ = false;
  bool is_cold_ = false;  // no replica has taken clients since it was scaled to zero
  std::array<size_t, 2> pending_by_route_{};
  uint64_t generation_ = 0;
  uint64_t offers_ = 0;
  bool backends_changed_ = false;
  Activity activity_ = Activity::kRunning;
  Duration pause_after_;
  std::optional<Instant> idle_since_;  // while the writer is ready and has no client
  Duration unused_for_;                // the idle periods in a row, which only objections parted
  Instant next_deadline_ = Instant::Never();
  EndpointState totals_;
};

}  // namespace hexad::endpoint
