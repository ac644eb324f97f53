#include "servers/supervisor.h"

#include <thread>

#include "absl/strings/str_cat.h"
#include "control/volume_role.h"
#include "process/status_macros.h"

namespace hexad::servers {

absl::Status Supervisor::Run(const std::function<bool()>& interrupted) {
  for (;;) {
    const bool is_exiting = interrupted();
    ASSIGN_OR_RETURN(const Time pause, Step(is_exiting));
    if (is_exiting && state_.seen.holder != ServerObservation::Holder::kUs) return absl::OkStatus();
    std::this_thread::sleep_for(pause);
  }
}

absl::StatusOr<Supervisor::Time> Supervisor::Step(bool is_exiting) {
  using Action = SupervisorCore::Action;
  RETURN_IF_ERROR(site_.Follow());
  if (const std::optional<RunExit> exit = site_.PollExit()) HandleExit(*exit);
  state_.seen = site_.Observe(core_.phase(), core_.start_failed(), is_exiting);
  if (state_.seen.holder != ServerObservation::Holder::kNobody) start_check_.NoteRunning(now_());
  state_.action = core_.Step(state_.seen, now_());
  if (state_.action == Action::kStart) {
    Start();
  } else if (state_.action != Action::kNone) {
    site_.Signal(state_.action);
  }
  state_.phase = core_.phase();
  if (!core_.start_failed()) state_.failure = {};
  if (now_() >= incident_until_) state_.incident = {};
  const bool is_awaited = site_.Publish(state_);
  const bool is_changing = state_.action != Action::kNone ||
                           state_.phase == ServerPhase::kStarting ||
                           state_.phase == ServerPhase::kStopping;
  return is_awaited || is_changing ? kTransitionTick : kSteadyTick;
}

void Supervisor::HandleExit(const RunExit& exit) {
  using Exit = SupervisorCore::Exit;
  const Exit why = exit.was_fenced ? core_.Fenced(now_())
                                   : core_.Exited(now_(), absl::IsFailedPrecondition(exit.refusal));
  site_.ForgetRun(/*return_lease=*/why != Exit::kStopped);
  process::Problem story =
      core_.phase() == ServerPhase::kFailed ? exit.cause_of_failed_start : exit.cause;
  story.what = absl::StrCat(exit.subject, " ", DescribeExit(why));
  if (why == Exit::kStopped) {
    if (state_.seen.health != ServerHealth::kStandby) {
      site_.Announce(story, ServerSite::Severity::kRoutine);
    }
    return;
  }
  // Two standbys can open the volume at once, and one of them loses.
  if (why == Exit::kFenced && !state_.seen.has_served) return;
  Report(exit.refusal.ok() ? story : process::ProblemOf(exit.refusal));
}

void Supervisor::Start() {
  const absl::Status started = site_.Start([this] { return start_check_.Poll(now_()); });
  if (started.ok()) return;
  core_.Exited(now_(), control::IsRoleRefusal(started));
  Report(process::ProblemOf(started));
}

void Supervisor::Report(process::Problem story) {
  if (core_.phase() == ServerPhase::kFailed) {
    site_.Announce(story, ServerSite::Severity::kFailedStart);
    state_.failure = std::move(story);
  } else {
    site_.Announce(story, ServerSite::Severity::kIncident);
    state_.incident = std::move(story);
    incident_until_ = now_() + kIncidentShownFor;
  }
}

}  // namespace hexad::servers
