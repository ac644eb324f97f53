#include "servers/commands/switchover.h"

#include <algorithm>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

using Reports = std::vector<ServerReport>;

// This restarts no server.
absl::Status SetYielding(const CommandContext& context, SavedServer& server,
                         std::vector<std::string> hosts) {
  SavedServer next = server;
  next.spec.yielding = std::move(hosts);
  next.spec.adjusted_from = server.spec.run_generation();
  next.spec.adjusted_in = server.spec.generation + 1;
  RETURN_IF_ERROR(context.site.Apply(next, /*is_changed=*/true));
  server = std::move(next);
  return absl::OkStatus();
}

absl::Status MoveServer(const CommandContext& context, SavedServer& server, const Reports& reports,
                        const std::string& host) {
  const auto await = [&](const std::string& what, Duration timeout,
                         absl::FunctionRef<bool(const Reports&)> is_done) {
    return AwaitCondition(context, server,
                          {what, process::Millis(timeout.millis()), process::Command({"status"})},
                          [&](const ObservedServer& seen, Duration /*waited*/) {
                            return is_done(seen.view.reports);
                          });
  };
  const std::string& active = ActiveCandidateOf(reports)->name;
  std::vector<std::string> others;
  for (const ServerReport& one : reports) {
    if (one.name != host && one.name != active) others.push_back(one.name);
  }
  RETURN_IF_ERROR(SetYielding(context, server, others));
  const auto have_yielded = [&](const Reports& all) {
    return std::ranges::all_of(all, [&](const ServerReport& one) {
      return one.generation == server.spec.generation &&
             (one.name == host || one.phase != ServerPhase::kStandby);
    });
  };
  ASSIGN_OR_RETURN(const ObservedServer ready,
                   await("the other standbys to yield", control::kHoldTimeout / 3, have_yielded));
  // It may have failed meanwhile.
  RETURN_IF_ERROR(CheckSwitchover(server.spec, ready.view.reports, host));
  others.push_back(active);
  RETURN_IF_ERROR(SetYielding(context, server, others));
  context.say("stopping the server on " + active);
  // If the chosen host fails now, the others must stand by again at once.
  const auto has_tried = [&](const Reports& all) {
    const auto chosen = std::ranges::find(all, host, &ServerReport::name);
    const ServerReport* now = ActiveCandidateOf(all);
    return chosen == all.end() || chosen->phase != ServerPhase::kStandby ||
           (now != nullptr && now->name != active);
  };
  return await(host + " to take over", control::kHoldTimeout * 2, has_tried).status();
}

}  // namespace

absl::Status CheckSwitchover(const control::ServerSpec& spec,
                             const std::vector<ServerReport>& candidates, const std::string& host) {
  const std::string what = "cannot switch to " + process::Quoted(host);
  if (spec.endpoint.pause_after_ms > 0) {
    return process::Refused(
        {what, "a server that pauses wakes on any host", "turn that off with --pause-after never"});
  }
  const ServerReport* active = ActiveCandidateOf(candidates);
  if (spec.stopped || IsHeld(spec) || active == nullptr)
    return process::Refused({what, "the server is not running", process::Command({"status"})});
  std::vector<std::string> names;
  names.reserve(candidates.size());
  for (const ServerReport& one : candidates) names.push_back(one.name);
  const auto chosen = std::ranges::find(candidates, host, &ServerReport::name);
  if (chosen == candidates.end()) {
    return process::Refused(
        {what, "no candidate of that name responds", "choose from " + absl::StrJoin(names, ", ")});
  }
  if (&*chosen == active) return absl::OkStatus();
  if (const auto obstacle = chosen->fitness.value_or(HostFitness()).obstacle)
    return process::Refused({what, obstacle->why, obstacle->next});
  if (chosen->phase == ServerPhase::kStandby) return absl::OkStatus();
  return process::Refused({what, absl::StrCat("it does not stand by (", NameOf(chosen->phase), ")"),
                           process::Command({"doctor"})});
}

absl::StatusOr<ObservedServer> SwitchOver(const CommandContext& context, SavedServer server,
                                          const std::string& host) {
  ASSIGN_OR_RETURN(const ObservedServer before, context.site.Observe(server));
  const Reports& reports = before.view.reports;
  RETURN_IF_ERROR(CheckSwitchover(server.spec, reports, host));
  if (const ServerReport& chosen = *std::ranges::find(reports, host, &ServerReport::name);
      &chosen != ActiveCandidateOf(reports)) {
    for (const std::string& warning : {chosen.failure.what, chosen.notice}) {
      if (!warning.empty()) context.say(absl::StrCat("warning from ", host, ": ", warning));
    }
    absl::Status moved = MoveServer(context, server, reports, host);
    moved.Update(SetYielding(context, server, {}));
    RETURN_IF_ERROR(moved);
  }
  ASSIGN_OR_RETURN(ObservedServer after, AwaitStart(context, server));
  const std::string& serving = after.view.reports.front().name;
  if (serving == host) return after;
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {host + " did not take over", absl::StrCat(server.spec.engine, " serves on ", serving),
       after.view.advice.logs(host)});
}

}  // namespace hexad::servers
