// Runs a slow check before each start of a server, on another thread, and waits for it only briefly.
// An unreachable region must not keep a primary from serving. Not thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <stop_token>
#include <utility>

#include "absl/status/status.h"

namespace hexad::servers {

class StartCheck {
 public:
  using Time = std::chrono::milliseconds;  // of a monotonic clock
  // An error forbids the start. A check that is late still runs to its end.
  using Function = std::function<absl::Status(const std::stop_token&)>;

  static constexpr Time kTimeout{1'500};
  static constexpr Time kFailoverTimeout{200};  // if the server ran within kRecent
  static constexpr Time kRecent{5'000};

  // An empty function allows every start.
  explicit StartCheck(Function check) : check_(std::move(check)) {}
  ~StartCheck() { stop_.request_stop(); }  // and waits for the check
  StartCheck(const StartCheck&) = delete;
  StartCheck& operator=(const StartCheck&) = delete;

  // Nothing while the start has to wait. OK after the timeout.
  std::optional<absl::Status> Poll(Time now);
  // Some candidate runs the server.
  void NoteRunning(Time now);

 private:
  bool HasResult() const;

  const Function check_;
  std::stop_source stop_;
  std::future<absl::Status> result_;
  std::optional<Time> deadline_;  // while a start waits
  Time allowed_until_{};
  Time failover_until_{};
};

}  // namespace hexad::servers
