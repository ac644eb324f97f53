#include "servers/commands/commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/core/replica_lease.h"
#include "servers/supervisor_core.h"

namespace hexad::servers {
namespace {

void SayIfFailed(const CommandContext& context, const absl::Status& status) {
  if (!status.ok()) context.say(std::string(status.message()));
}

// Whether a failed start rolls new settings back. After an interruption or a timeout, the server may
// still be recovering, and a host that is not heard may be starting it.
bool BlamesSettings(const absl::Status& start, const ServerView& view) {
  if (absl::IsFailedPrecondition(start)) return true;
  if (!view.limits.may_start_elsewhere)
    return !absl::IsCancelled(start) && !absl::IsDeadlineExceeded(start);
  // One host may fail while another never tries.
  return (absl::IsUnavailable(start) || absl::IsDeadlineExceeded(start)) &&
         std::ranges::any_of(view.reports, [&](const ServerReport& one) {
           return one.generation == view.spec.generation && one.has_failed();
         });
}

absl::Status RestoreSettings(const CommandContext& context, const ServerChange& change,
                             const process::Problem& error) {
  ASSIGN_OR_RETURN(const SavedServer current, context.site.Read());
  if (current.spec != change.after.spec) {
    context.say("another command has changed the settings since, so they are not restored");
    return absl::OkStatus();
  }
  SavedServer restored{.volume = current.volume, .spec = change.before, .error = error};
  restored.spec.generation = current.spec.generation;
  if (restored.spec.engine.empty()) restored.spec.engine = current.spec.engine;
  RETURN_IF_ERROR(context.site.Apply(restored, /*is_changed=*/true));
  if (restored.spec.stopped) return absl::OkStatus();
  context.say("the server failed to start with these settings; restoring the previous ones");
  return AwaitStart(context, restored).status();
}

// `undo` is the LSN to return to, or 0.
absl::Status NoStartAfterBacktrack(const SavedServer& server, uint64_t undo,
                                   const absl::Status& cause) {
  const process::Problem problem = process::ProblemOf(cause);
  return process::Failed(
      cause.code(),
      {absl::StrCat("volume ", server.volume, " was backtracked, but ", server.spec.engine,
                    " does not start on it"),
       absl::StrCat(problem.what, problem.why.empty() ? "" : ": ", problem.why),
       undo == 0 ? problem.next
                 : "undo the backtrack: " +
                       process::Command({"backtrack", server.volume, "--to", absl::StrCat(undo)})});
}

}  // namespace

Duration SteadyTime() {
  const std::chrono::nanoseconds now = std::chrono::steady_clock::now().time_since_epoch();
  return Duration::Nanos(now.count());
}

void SleepFor(Duration length) {
  std::this_thread::sleep_for(std::chrono::nanoseconds(length.nanos()));
}

absl::StatusOr<ServerChange> RequestServer(const CommandContext& context,
                                           const ServerRequest& request) {
  ASSIGN_OR_RETURN(ServerPlan plan, context.site.Plan(request));
  ServerChange change{plan.current.spec, {}, plan.next.spec != plan.current.spec};
  bool restarts = request.restart || plan.is_backing_off || control::IsHeld(plan.current.spec);
  ASSIGN_OR_RETURN(const bool has_options, context.site.TryOptions(request, restarts, plan));
  restarts = restarts || !has_options;
  const bool differs = plan.next.spec != plan.current.spec;
  if (differs && !restarts) SkipRestartIfPossible(plan.current.spec, plan.next.spec);
  RETURN_IF_ERROR(context.site.Apply(plan.next, differs || restarts));
  change.after = std::move(plan.next);
  return change;
}

absl::StatusOr<ObservedServer> AwaitCondition(const CommandContext& context,
                                              const SavedServer& server, const process::Wait& wait,
                                              ObservationTest is_done) {
  for (const Duration began = context.now();;) {
    ASSIGN_OR_RETURN(ObservedServer seen, context.site.Observe(server));
    const Duration waited = context.now() - began;
    ASSIGN_OR_RETURN(const bool done, is_done(seen, waited));
    if (done) return seen;
    if (context.interrupted())
      return absl::CancelledError("interrupted while waiting for " + wait.what_for);
    if (waited.millis() >= wait.timeout.count()) {
      return process::WaitedInVain(std::chrono::duration<double>(wait.timeout).count(),
                                   wait.what_for, wait.next);
    }
    context.sleep(seen.view.limits.poll_interval);
  }
}

absl::StatusOr<ObservedServer> AwaitStart(const CommandContext& context, const SavedServer& server,
                                          ServerView* last_view) {
  constexpr Duration kProgressInterval = Duration::Seconds(5);
  const std::string subject = "the server of volume " + server.volume;
  StartElapsed elapsed;
  Duration told;
  const auto has_started = [&](const ObservedServer& seen,
                               Duration waited) -> absl::StatusOr<bool> {
    if (last_view != nullptr) *last_view = seen.view;
    elapsed.AdvanceTo(waited, seen.view);
    const ServerAssessment found = AssessServer(seen.view, elapsed);
    if (found.start && found.start->code != absl::StatusCode::kOk)
      return process::Failed(found.start->code, found.start->problem);
    if (found.start) std::ranges::for_each(seen.news, context.say);
    if (!found.start && !ServesSpec(seen.view) && waited - told >= kProgressInterval) {
      told = waited;
      context.say(absl::StrCat("waiting for ", subject,
                               " to restart, initialize its data or finish crash recovery; it is ",
                               NameOf(found.state), PlaceOf(found.active)));
    }
    return found.start.has_value();
  };
  return AwaitCondition(context, server,
                        {subject + " to accept connections", SupervisorCore::kStartTimeout,
                         process::Command({"doctor"})},
                        has_started);
}

absl::StatusOr<ObservedServer> Serve(const CommandContext& context, const ServerRequest& request,
                                     const StartHandler& on_start) {
  ASSIGN_OR_RETURN(const ServerChange change, RequestServer(context, request));
  ServerView view;
  auto server = AwaitStart(context, change.after, &view);
  if (server.ok()) {
    if (on_start) RETURN_IF_ERROR(on_start(*server));
    // A replica that fails is no reason to restore the settings. It is retried until it is removed.
    RETURN_IF_ERROR(context.site.AwaitReplicas(change.after).status());
  } else if (change.has_new_settings && BlamesSettings(server.status(), view)) {
    SayIfFailed(context, RestoreSettings(context, change, process::ProblemOf(server.status())));
  }
  return server;
}

absl::StatusOr<SavedServer> ReadServerOf(const CommandContext& context, const std::string& engine,
                                         const std::string& volume) {
  auto server = context.site.Read();
  if (server.ok() ? server->spec.engine == engine : !absl::IsNotFound(server.status()))
    return server;
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("no ", engine, " was started on volume ", volume), "",
                          process::Command({"status"})});
}

absl::Status StopServer(const CommandContext& context, const std::string& engine,
                        const std::string& volume) {
  ASSIGN_OR_RETURN(SavedServer server, ReadServerOf(context, engine, volume));
  server.error = {};
  const bool was_stopped = std::exchange(server.spec.stopped, true);
  return context.site.Apply(server, /*is_changed=*/!was_stopped);
}

absl::StatusOr<BacktrackResult> BacktrackWithServer(
    const CommandContext& context, const std::string& volume,
    absl::FunctionRef<absl::StatusOr<v1::BacktrackAnswer>()> backtrack) {
  SavedServer server{.volume = volume};
  std::optional<absl::StatusOr<v1::BacktrackAnswer>> answer;
  std::optional<Duration> stop_took;  // nothing: the server was not stopped
  Duration began = context.now();
  absl::Status held = context.site.Hold(server, [&](bool is_down) {
    if (is_down) stop_took = context.now() - began;
    const bool is_done = answer.emplace(backtrack()).ok();
    began = context.now();
    return is_done;
  });
  if (!answer) return held;
  // Also after a stop or their removal, which a replica that is cut off has not seen.
  const bool has_leases = server.spec.endpoint.replica_port != 0;
  const absl::Cleanup await_leases = [&, released = context.now()] {
    const Duration left = released + endpoint::ReplicaLease::WaitAfterChange() - context.now();
    if (has_leases && left > Duration()) context.sleep(left);
  };
  if (!answer->ok()) {
    SayIfFailed(context, held.ok() && stop_took ? AwaitStart(context, server).status() : held);
    return answer->status();
  }
  BacktrackResult result{.volume = **answer};
  if (server.spec.stopped) return result;
  const auto seen = held.ok() ? AwaitStart(context, server) : held;
  if (!seen.ok()) return NoStartAfterBacktrack(server, result.volume.newest_left(), seen.status());
  // Without a stop, the backtrack mostly waits for the server's lease.
  result.stop_us =
      stop_took ? static_cast<uint64_t>(stop_took->micros()) : result.volume.backtrack_us();
  result.start_us = static_cast<uint64_t>((context.now() - began).micros());
  result.address = seen->address;
  result.waited = seen->waited;
  result.aborted = seen->aborted;
  const auto replicas = context.site.AwaitReplicas(server);
  SayIfFailed(context, replicas.status());
  result.replicas = replicas.value_or(0);
  result.server = std::move(server);
  return result;
}

}  // namespace hexad::servers
