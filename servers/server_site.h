// Where a supervisor runs: in a local cluster, or on one of several hosts. The site has the spec, the
// processes and the reports; supervisor.h has the order of the steps, and what an exit means.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "process/messages/explain.h"
#include "servers/supervisor_core.h"

namespace hexad::servers {

// As of the supervisor's latest step.
struct SupervisorState {
  ServerObservation seen = {};
  SupervisorCore::Action action = SupervisorCore::Action::kNone;
  ServerPhase phase = ServerPhase::kIdle;
  process::Problem failure = {};   // of the last start, until one succeeds or the spec changes
  process::Problem incident = {};  // a recent crash or hang
};

// A run of which no process is left.
struct RunExit {
  std::string subject = {};  // "PostgreSQL on volume shop"
  bool was_fenced = false;
  absl::Status refusal = {};  // the recipe's
  // `why` and `next` of the report.
  process::Problem cause = {};
  process::Problem cause_of_failed_start = {};
};

class ServerSite {
 public:
  // Nothing while the start has to wait.
  using StartPermit = absl::FunctionRef<std::optional<absl::Status>()>;
  enum class Severity : uint8_t { kRoutine, kIncident, kFailedStart };

  virtual ~ServerSite() = default;

  // Catches up with the cluster. An error ends the supervisor.
  virtual absl::Status Follow() = 0;
  virtual std::optional<RunExit> PollExit() = 0;
  // After PollExit has returned one. A mount that stops cleanly returns its lease itself.
  virtual void ForgetRun(bool return_lease) = 0;
  virtual ServerObservation Observe(ServerPhase phase, bool start_failed, bool is_exiting) = 0;
  // Starts a mount. Also OK if that has to wait.
  virtual absl::Status Start(StartPermit permit) = 0;
  // kStop, kKillServer or kKillMount. REQUIRES: the last observation had a run of ours.
  virtual void Signal(SupervisorCore::Action action) = 0;
  // Logs the end of a run, or a failed start. It may add where that happened.
  virtual void Announce(process::Problem& story, Severity severity) = 0;
  // Returns whether clients wait for the next step.
  virtual bool Publish(const SupervisorState& state) = 0;
};

}  // namespace hexad::servers
