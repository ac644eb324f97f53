// The loop of `hexad serve`: feeds SupervisorCore with a site's observations, and has the site execute
// its actions. Not thread-safe.
#pragma once

#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "servers/server_site.h"
#include "servers/start_check.h"

namespace hexad::servers {

class Supervisor {
 public:
  using Time = SupervisorCore::Time;
  using Clock = std::function<Time()>;

  static constexpr Time kSteadyTick{100};
  static constexpr Time kTransitionTick{10};
  static constexpr Time kIncidentShownFor{600'000};

  // `site` outlives it.
  Supervisor(ServerSite& site, StartCheck::Function check, Clock now)
      : site_(site), start_check_(std::move(check)), now_(std::move(now)) {}

  // Steps until it is interrupted, and its own server has stopped.
  absl::Status Run(const std::function<bool()>& interrupted);
  // Returns the time until the next step is due.
  absl::StatusOr<Time> Step(bool is_exiting);

 private:
  void HandleExit(const RunExit& exit);
  void Start();
  void Report(process::Problem story);

  ServerSite& site_;
  StartCheck start_check_;
  const Clock now_;
  SupervisorCore core_;
  SupervisorState state_;
  Time incident_until_{};
};

}  // namespace hexad::servers
