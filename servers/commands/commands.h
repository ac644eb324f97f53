// The commands for database servers, at any site. Each changes the server's spec through
// ServerControl, and waits until AssessServer finds that the supervisors have followed.
#pragma once

#include <functional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "process/wait.h"
#include "quorum/base/instant.h"
#include "servers/commands/server_control.h"

namespace hexad::servers {

Duration SteadyTime();
void SleepFor(Duration length);

struct CommandContext {
  ServerControl& site;
  std::function<void(const std::string& line)> say;
  std::function<bool()> interrupted;
  std::function<Duration()> now = SteadyTime;
  std::function<void(Duration)> sleep = SleepFor;
};

struct ServerChange {
  control::ServerSpec before;
  SavedServer after;
  bool has_new_settings = false;
};

// Saves the request, and restarts the server only if that is needed. It does not wait.
absl::StatusOr<ServerChange> RequestServer(const CommandContext& context,
                                           const ServerRequest& request);

// Observes the server until `is_done`, and returns that observation. DEADLINE_EXCEEDED or CANCELLED,
// as process::WaitUntil. `is_done` also gets the time since the call.
using ObservationTest = absl::FunctionRef<absl::StatusOr<bool>(const ObservedServer&, Duration)>;
absl::StatusOr<ObservedServer> AwaitCondition(const CommandContext& context,
                                              const SavedServer& server, const process::Wait& wait,
                                              ObservationTest is_done);

// Returns once the server accepts clients, or has paused. servers::StartOutcome lists the errors.
// `last_view`, if not null, gets the last observation, also after an error.
absl::StatusOr<ObservedServer> AwaitStart(const CommandContext& context, const SavedServer& server,
                                          ServerView* last_view = nullptr);

// RequestServer, AwaitStart and `on_start`, and then it waits for the replicas. If new settings keep the
// server from starting, it restores the previous ones.
using StartHandler = std::function<absl::Status(const ObservedServer&)>;
absl::StatusOr<ObservedServer> Serve(const CommandContext& context, const ServerRequest& request,
                                     const StartHandler& on_start = {});

// NOT_FOUND unless the volume has a server of that engine.
absl::StatusOr<SavedServer> ReadServerOf(const CommandContext& context, const std::string& engine,
                                         const std::string& volume);
// It keeps its port and options, and stays down until it is served again.
absl::Status StopServer(const CommandContext& context, const std::string& engine,
                        const std::string& volume);

// A server that should run starts again, even if `backtrack` fails or this process dies.
absl::StatusOr<BacktrackResult> BacktrackWithServer(
    const CommandContext& context, const std::string& volume,
    absl::FunctionRef<absl::StatusOr<v1::BacktrackAnswer>()> backtrack);

}  // namespace hexad::servers
