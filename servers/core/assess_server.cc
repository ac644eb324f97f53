#include "servers/core/assess_server.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::servers {
namespace {

using control::ServerState;
using process::Problem;
using MountKind = VolumeMount::Kind;

constexpr Duration kMissingReportTimeout = Duration::Seconds(5);
constexpr Duration kMissingStandbyTimeout = Duration::Seconds(3);
constexpr Duration kMissingRouteTimeout = Duration::Seconds(10);

std::string TitleOf(const ServerView& view) {
  return absl::StrCat(view.spec.engine, " on volume ", view.volume);
}

Problem AsNote(Problem problem, bool is_note = true) {
  if (is_note) problem.severity = process::Severity::kNote;
  return problem;
}

bool MayPause(const ServerView& view) {
  return !view.spec.stopped && view.spec.endpoint.pause_after_ms > 0;
}

// A report is outdated if a newer epoch has fenced its mount, or that mount has exited.
const ServerReport* ActiveReportOf(const ServerView& view) {
  if (view.mount.pid == 0) {
    const ServerReport* newest = ActiveCandidateOf(view.reports, view.min_epoch);
    return newest != nullptr && newest->mount == 0 ? newest : nullptr;
  }
  const auto owner = std::ranges::find(view.reports, view.mount.pid, &ServerReport::mount);
  return owner == view.reports.end() ? nullptr : &*owner;
}

ServerState StateOfServer(const ServerView& view, const ServerReport* active) {
  const MountKind mount = view.mount.kind;
  if (view.is_pausing.value_or(false)) {
    const bool has_process = mount == MountKind::kOfServer || !view.reports.empty();
    return has_process ? ServerState::kStopping : ServerState::kPaused;
  }
  if (MayPause(view) && mount == MountKind::kNone &&
      IsPausedEverywhere(view.reports, view.spec.generation)) {
    return ServerState::kPaused;
  }
  if (view.mount.is_frozen) return ServerState::kUnresponsive;
  if (active != nullptr) {
    switch (active->phase) {
      case ServerPhase::kServing:
        return ServerState::kUp;
      case ServerPhase::kUnresponsive:
        return ServerState::kUnresponsive;
      case ServerPhase::kStopping:
      case ServerPhase::kStopOverdue:
        return ServerState::kStopping;
      default:
        return ServerState::kStarting;
    }
  }
  if (mount == MountKind::kOfServer)  // a supervisor is about to adopt it
    return view.reports.empty() ? ServerState::kUnsupervised : ServerState::kStarting;
  const bool may_run = mount == MountKind::kUnidentified && !view.spec.stopped;
  return may_run ? ServerState::kUnsupervised : ServerState::kDown;
}

Problem WhyServerIsDown(const ServerView& view) {
  const std::string what = TitleOf(view) + " is down";
  const std::vector<ServerReport>& reports = view.reports;
  const ServerAdvice& advice = view.advice;
  if (view.mount.kind == MountKind::kOfUser) {
    return {what, "the volume is mounted at " + view.mount.directory,
            advice.command({"umount", view.volume})};
  }
  if (reports.empty()) return {what, advice.no_supervisor.why, advice.no_supervisor.next};
  const auto all_have = [&](WriteQuorum quorum) {
    return std::ranges::count(reports, quorum, &ServerReport::quorum) == std::ssize(reports);
  };
  if (all_have(WriteQuorum::kLost))
    return {what, "its supervisors reach no write quorum", advice.command({"up"})};
  const std::string logs = advice.logs(reports.front().name);
  if (all_have(WriteQuorum::kUnknown)) {
    return {what,
            "a host takes over when it has a write quorum, and the last writer's lease has ended",
            logs};
  }
  const bool has_failed = std::ranges::any_of(reports, &ServerReport::has_failed);
  return {what, has_failed ? "its last start failed" : "its supervisor will restart it", logs};
}

// Of a server that is starting, unresponsive or stopping.
Problem WhyServerTakesNoClients(const ServerView& view, const ServerAssessment& server) {
  const ServerAdvice& advice = view.advice;
  const ServerReport* active = server.active;
  const std::string logs = advice.logs(active == nullptr ? "" : active->name);
  if (server.state == ServerState::kUnresponsive) {
    const std::string kill =
        view.mount.pid == 0 ? "" : ", or " + advice.command({"kill", view.volume});
    return {TitleOf(view) + " does not respond" + PlaceOf(active),
            "it hangs or waits for storage; its supervisor restarts it if it hangs", logs + kill};
  }
  if (active != nullptr && active->phase == ServerPhase::kStopOverdue) {
    return {TitleOf(view) + " has not exited after its stop signal",
            "it is killed after 30 s, which loses no acknowledged write",
            advice.command({"kill", view.volume})};
  }
  return AsNote({absl::StrCat(TitleOf(view), " is ", NameOf(server.state), PlaceOf(active)),
                 "it does not accept clients now", logs},
                MayPause(view) && !view.is_pausing.has_value());
}

std::optional<Problem> ProblemOfState(const ServerView& view, const ServerAssessment& server) {
  const auto stands_by = [&](const ServerReport& one) { return StandsBy(one, view.spec); };
  switch (server.state) {
    case ServerState::kPaused:
      return std::nullopt;
    case ServerState::kUp:
      if (!view.needs_standby || std::ranges::any_of(view.reports, stands_by)) return std::nullopt;
      return AsNote({TitleOf(view) + " has no standby", "no other host can take over",
                     view.advice.no_supervisor.next});
    case ServerState::kDown:
      return view.spec.stopped ? std::nullopt : std::optional(WhyServerIsDown(view));
    case ServerState::kUnsupervised:
      if (view.mount.kind == MountKind::kOfServer) return std::nullopt;  // the site names who lacks
      return Problem{TitleOf(view) + " is not known to run",
                     absl::StrCat("the volume is mounted at ", view.mount.directory, " on ",
                                  view.mount.host, ", but no hexad serve reports that mount"),
                     "unmount it if it is yours; otherwise " + view.advice.logs(view.mount.host)};
    default:
      return WhyServerTakesNoClients(view, server);
  }
}

void AddReportedProblems(const ServerView& view, ServerAssessment& server) {
  const bool has_served = server.state == ServerState::kUp || server.state == ServerState::kPaused;
  std::set<std::string> failures;
  for (const ServerReport& one : view.reports) {
    // If another one has served since, a standby's next start may succeed.
    if (one.has_failed() && failures.insert(one.failure.what).second)
      server.problems.push_back(AsNote(one.failure, has_served && StandsBy(one, view.spec)));
    if (one.fitness && one.fitness->obstacle && !view.spec.stopped) {
      server.problems.push_back(*one.fitness->obstacle);
      server.problems.back().what = one.name + " is not fit to run " + TitleOf(view);
      if (server.active != nullptr && server.active != &one)
        server.standby_problems[one.name] = server.problems.back();
    }
    if (!one.incident.what.empty()) server.problems.push_back(AsNote(one.incident));
    if (!one.notice.empty()) {
      server.problems.push_back(AsNote({TitleOf(view) + " has a warning on " + one.name, one.notice,
                                        view.advice.logs(one.name)}));
    }
  }
}

// The others stand by, and their endpoints lead to the server.
bool HaveOthersSettled(const ServerView& view, const ServerReport& active) {
  const ServerPhase ready = MayPause(view) ? ServerPhase::kIdle : ServerPhase::kStandby;
  return view.reports.size() >= view.expected_reports &&
         std::ranges::all_of(view.reports, [&](const ServerReport& one) {
           const bool waits = one.phase == ready || one.phase == ServerPhase::kFailed;
           const bool routes = !view.spec.endpoint.exists() || !one.endpoint ||
                               one.endpoint->port == 0 ||
                               one.endpoint->upstream_epoch == active.epoch;
           return &one == &active || (one.generation == view.spec.generation && waits && routes);
         });
}

std::optional<StartOutcome> OutcomeWhileServing(const ServerView& view, const ServerReport& active,
                                                Duration serving) {
  switch (view.access) {
    case ClientAccess::kUntried:
      if (!HaveOthersSettled(view, active) && serving < kMissingStandbyTimeout) break;
      return StartOutcome();
    case ClientAccess::kOpen:
      return StartOutcome();
    case ClientAccess::kUnrouted:
      if (serving < kMissingRouteTimeout) break;
      return StartOutcome{absl::StatusCode::kDeadlineExceeded, view.access_problem};
    case ClientAccess::kClosed:
      return StartOutcome{absl::StatusCode::kUnavailable, view.access_problem};
    case ClientAccess::kUnanswered:
      break;
  }
  return std::nullopt;
}

// Null while a start of this generation may still succeed.
const ServerReport* FinalFailureOf(const ServerView& view) {
  const auto has_failed = [&](const ServerReport& one) {
    return one.generation == view.spec.generation && one.has_failed();
  };
  if (view.limits.may_start_elsewhere) {
    const bool all = !view.reports.empty() && std::ranges::all_of(view.reports, has_failed);
    return all ? &view.reports.front() : nullptr;
  }
  if (view.mount.kind != MountKind::kNone) return nullptr;
  const auto first = std::ranges::find_if(view.reports, [&](const ServerReport& one) {
    return has_failed(one) && one.phase == ServerPhase::kFailed;
  });
  return first == view.reports.end() ? nullptr : &*first;
}

std::optional<StartOutcome> OutcomeOfStart(const ServerView& view, const ServerAssessment& server,
                                           const StartElapsed& elapsed) {
  const ServerAdvice& advice = view.advice;
  if (view.spec.stopped) {
    return StartOutcome{absl::StatusCode::kAborted,
                        {TitleOf(view) + " was stopped by another command", view.last_error.what,
                         advice.command({"doctor"})}};
  }
  if (ServesSpec(view)) return OutcomeWhileServing(view, *server.active, elapsed.serving);
  if (view.reports.size() >= view.expected_reports || elapsed.total >= kMissingReportTimeout) {
    if (server.state == ServerState::kPaused || view.is_pausing.value_or(false))
      return StartOutcome();  // it has served, and was idle
    if (const ServerReport* failed = FinalFailureOf(view))
      return StartOutcome{absl::StatusCode::kFailedPrecondition, failed->failure};
  }
  const std::string what = absl::StrCat("the server of volume ", view.volume, " is not running");
  if (view.reports.empty() && view.limits.without_supervisor) {
    if (elapsed.without_supervisor < *view.limits.without_supervisor) return std::nullopt;
    return StartOutcome{absl::StatusCode::kNotFound,
                        {what, "its settings are saved, but " + advice.no_supervisor.why,
                         advice.no_supervisor.next}};
  }
  if (elapsed.without_progress < view.limits.without_progress) return std::nullopt;
  return StartOutcome{absl::StatusCode::kUnavailable,
                      {what, "it lacks a supervisor, a write quorum or exclusive access",
                       advice.command({"doctor"})}};
}

}  // namespace

ServerAssessment AssessServer(const ServerView& view, const StartElapsed& elapsed) {
  INVARIANT(view.advice.command != nullptr && view.advice.logs != nullptr);
  ServerAssessment server{.active = ActiveReportOf(view)};
  server.state = StateOfServer(view, server.active);
  INVARIANT(server.state != ServerState::kUp || server.active != nullptr);
  server.start = OutcomeOfStart(view, server, elapsed);
  if (Problem error = view.last_error; !error.what.empty()) {
    if (!view.spec.stopped) error.what = "a change of settings was rolled back: " + error.what;
    server.problems.push_back(AsNote(std::move(error), !view.spec.stopped));
  }
  if (view.is_pausing.value_or(false)) return server;
  AddReportedProblems(view, server);
  if (auto problem = ProblemOfState(view, server)) server.problems.push_back(*std::move(problem));
  return server;
}

bool ServesSpec(const ServerView& view) {
  const ServerReport* active = ActiveReportOf(view);
  return active != nullptr && active->generation == view.spec.generation &&
         StateOfServer(view, active) == ServerState::kUp;
}

bool IsBackingOff(const ServerView& view) {
  return view.mount.kind == MountKind::kNone && ActiveReportOf(view) == nullptr &&
         std::ranges::any_of(view.reports, &ServerReport::has_failed);
}

std::string PlaceOf(const ServerReport* report) {
  return report == nullptr || report->pid != 0 ? "" : " on " + report->name;
}

void StartElapsed::AdvanceTo(Duration new_total, const ServerView& view) {
  INVARIANT(new_total >= total);
  const Duration step = new_total - std::exchange(total, new_total);
  const auto can_progress = [](const ServerReport& one) {
    return one.quorum == WriteQuorum::kUnknown ? one.is_active()
                                               : one.quorum == WriteQuorum::kReached;
  };
  const bool progresses =
      view.mount.kind != MountKind::kOfUser && std::ranges::any_of(view.reports, can_progress);
  without_supervisor = view.reports.empty() ? without_supervisor + step : Duration();
  without_progress = progresses ? Duration() : without_progress + step;
  serving = ServesSpec(view) ? serving + step : Duration();
}

}  // namespace hexad::servers
