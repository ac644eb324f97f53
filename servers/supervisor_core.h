// Decides when one candidate starts, stops and kills a database server. No clock, thread or I/O.
//
//   no run --kStart--> running --kStop--> stopping --kKillServer--> --kKillMount--> Exited()
//                         \------------ hung or cut off: kKillMount -------------/
//
// It acts on what it observes, so a new supervisor adopts a running server. Only availability depends
// on it: epochs and the lease keep two servers apart.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "servers/core/server_report.h"

namespace hexad::servers {

enum class ServerHealth {
  kServing,
  kRecovering,  // it rejects clients, but is making progress
  kSilent,      // it does not respond, and may be busy
  kStalled,     // it does not respond, uses no CPU, and is not waiting for its mount
  kFrozen,      // its mount is paused
  kStandby,     // its mount waits for the volume, so it has not been started
};

struct ServerObservation {
  enum class Holder { kNobody, kUs, kOther };

  uint64_t generation = 0;
  bool should_run = false;
  bool has_storage = true;
  bool peer_has_storage = false;
  bool is_preferred = true;         // the other candidates let this one start first
  Holder holder = Holder::kNobody;  // who is responsible for the volume's mount
  // Of that mount; the last two only if it is ours.
  uint64_t run_generation = 0;
  bool has_served = false;
  bool has_lease = false;
  ServerHealth health = ServerHealth::kSilent;
};

class SupervisorCore {
 public:
  using Time = std::chrono::milliseconds;  // of a monotonic clock
  enum class Action { kNone, kStart, kStop, kKillServer, kKillMount };
  enum class Exit { kStopped, kIgnoredStop, kCrashed, kHung, kCutOff, kStartFailed, kFenced };

  static constexpr Time kStandbyDelay{500};
  static constexpr Time kFirstBackoff{250};
  static constexpr Time kMaxBackoff{30'000};
  static constexpr Time kRefusalBackoff{300'000};  // the fix usually needs to mount the volume
  static constexpr Time kStableAfter{10'000};
  static constexpr Time kStallTimeout{3'000};
  static constexpr Time kSilenceTimeout{30'000};
  static constexpr Time kStartTimeout{600'000};  // without progress
  static constexpr Time kCutOffTimeout{5'000};
  static constexpr Time kStandbyStopTimeout{1'000};  // it may be waiting for unreachable nodes
  static constexpr Time kStopOverdueAfter{5'000};
  static constexpr Time kStopTimeout{30'000};
  static constexpr Time kFlushTimeout{15'000};  // for the mount of a killed server
  static constexpr Time kMaxStepInterval{2'000};

  // kStart is repeated until the mount is observed or Exited is called.
  Action Step(const ServerObservation& seen, Time now);
  // Our mount has exited, or could not be started. `refused`: a retry cannot help by itself.
  Exit Exited(Time now, bool refused);
  // Instead of Exited, if our mount lost its volume or its lease. That is no failure of this host.
  Exit Fenced(Time now);

  ServerPhase phase() const { return phase_; }
  bool start_failed() const { return backoff_ > Time::zero(); }

 private:
  struct Run {
    Time began;
    // When each was last observed.
    Time responded = began;
    Time active = began;
    Time connected = began;
    bool has_served = false;
    std::optional<Exit> ending = {};  // why we are ending it
    Action last_signal = Action::kNone;
    Time signalled = {};
  };

  Action StepWithoutRun(const ServerObservation& seen, Time now);
  Action StepRunning(const ServerObservation& seen, Time now);
  Action StepEnding(const ServerObservation& seen, Time now);
  Action End(Exit why, Action how, Time now);

  ServerPhase phase_ = ServerPhase::kIdle;
  uint64_t generation_ = 0;
  std::optional<Run> run_;
  std::optional<Time> vacant_since_;
  Time last_step_{};
  Time backoff_{};  // zero unless the last start failed
  Time start_at_{};
};

// Completes "The server ...".
const char* DescribeExit(SupervisorCore::Exit why);

}  // namespace hexad::servers
