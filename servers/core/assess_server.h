// Decides whether a database server is up, what is wrong with it, and whether its start has succeeded
// or failed. `status`, `doctor` and every command that waits for a server use it, at any site.
//
// A site states its facts in a ServerView, and leaves out what it cannot know. One machine sees the
// volume's mount and can connect to the server. Of hosts, only their reports are known.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/servers/server_spec.h"
#include "control/servers/server_state.h"
#include "process/messages/problem.h"
#include "quorum/base/instant.h"
#include "servers/core/server_report.h"

namespace hexad::servers {

// The mount that writes the volume.
struct VolumeMount {
  enum class Kind : uint8_t { kNone, kOfServer, kOfUser, kUnidentified };

  Kind kind = Kind::kNone;
  int pid = 0;  // 0 unless it is a server's, on this machine
  bool is_frozen = false;
  std::string directory = {};
  std::string host = {};
};

// What a command found at the address of a server that reports to serve.
enum class ClientAccess : uint8_t {
  kUntried,
  kOpen,
  kUnanswered,  // the server may have died since its supervisor's last probe
  kUnrouted,    // the endpoint does not lead to it yet
  kClosed,      // the endpoint cannot listen
};

struct StartLimits {
  // Nothing: that is only a lack of progress.
  std::optional<Duration> without_supervisor = Duration::Seconds(5);
  Duration without_progress = Duration::Seconds(20);  // several leases
  Duration poll_interval = Duration::Millis(60);
  // What fails for one supervisor may work for another, even for one that is not heard.
  bool may_start_elsewhere = true;
};

// What a problem suggests depends on the site.
struct ServerAdvice {
  std::function<std::string(const std::vector<std::string>& words)> command = {};
  std::function<std::string(const std::string& supervisor)> logs = {};
  process::Problem no_supervisor = {};  // `why` and `next`
};

struct ServerView {
  std::string volume = {};
  control::ServerSpec spec = {};
  process::Problem last_error = {};  // of a command whose start failed, and which restored `spec`
  // One that follows `spec` has its generation.
  std::vector<ServerReport> reports = {};
  size_t expected_reports = 0;  // 0: unknown
  bool needs_standby = false;
  uint32_t min_epoch = 0;  // a server of an earlier epoch has been fenced
  VolumeMount mount = {};
  // Whether a pause has begun. Nothing if the site does not record that: then the reports show a
  // finished pause, and any start or stop may be a wake or a pause.
  std::optional<bool> is_pausing = {};
  ClientAccess access = ClientAccess::kUntried;
  process::Problem access_problem = {};  // for kUnrouted and kClosed
  StartLimits limits = {};
  ServerAdvice advice = {};
};

// How long a command has waited for a start: in all, and since each condition last did not hold.
struct StartElapsed {
  Duration total = {};
  Duration without_supervisor = {};
  Duration without_progress = {};
  Duration serving = {};

  // `view` is as of the new total.
  void AdvanceTo(Duration new_total, const ServerView& view);
};

struct StartOutcome {
  //   OK                   it serves, and the others stand by or have had time to; or it has paused
  //   FAILED_PRECONDITION  the server does not start with this generation
  //   NOT_FOUND            there is no supervisor
  //   UNAVAILABLE          none gets the volume, or the endpoint cannot listen
  //   DEADLINE_EXCEEDED    the endpoint does not lead to the server
  //   ABORTED              it was stopped
  absl::StatusCode code = absl::StatusCode::kOk;
  process::Problem problem = {};
};

struct ServerAssessment {
  control::ServerState state = control::ServerState::kDown;
  const ServerReport* active = nullptr;         // in the view: the one that has the volume
  std::vector<process::Problem> problems = {};  // including notes
  std::optional<StartOutcome> start = {};       // nothing: keep waiting
  // By supervisor: those of `problems` that concern only a standby.
  std::map<std::string, process::Problem> standby_problems = {};
};

// REQUIRES: `view.advice` has both functions.
ServerAssessment AssessServer(const ServerView& view, const StartElapsed& elapsed = {});

// It is up, and with the current settings.
bool ServesSpec(const ServerView& view);
// Its last start failed, and the supervisors wait before the next one. A new generation ends that.
bool IsBackingOff(const ServerView& view);
// " on HOST", or nothing for a supervisor on this machine.
std::string PlaceOf(const ServerReport* report);

}  // namespace hexad::servers
