#include "servers/supervisor_core.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::servers {

SupervisorCore::Action SupervisorCore::Step(const ServerObservation& seen, Time now) {
  INVARIANT(now >= last_step_);
  const bool was_paused = now - std::exchange(last_step_, now) > kMaxStepInterval;
  const bool is_new_spec = std::exchange(generation_, seen.generation) != seen.generation;
  if (is_new_spec) vacant_since_.reset();
  if (is_new_spec || (seen.holder != ServerObservation::Holder::kNobody && seen.has_served)) {
    backoff_ = start_at_ = Time::zero();
  }
  if (seen.holder != ServerObservation::Holder::kUs) {
    run_.reset();
    return StepWithoutRun(seen, now);
  }
  vacant_since_.reset();
  if (!run_) run_ = Run{.began = now};
  if (seen.health == ServerHealth::kStandby && !run_->ending) run_ = Run{.began = now};
  run_->has_served = seen.has_served;
  // Time that this process did not observe is no evidence against the server.
  if (was_paused) run_->responded = run_->active = run_->connected = now;
  // Without storage a healthy server may block, and a new one could not start.
  const bool responds =
      seen.health == ServerHealth::kServing || seen.health == ServerHealth::kRecovering;
  if (responds || !seen.has_storage) run_->responded = now;
  const bool stalls = seen.health == ServerHealth::kStalled && seen.has_served && seen.has_storage;
  if (!stalls && seen.health != ServerHealth::kFrozen) run_->active = now;
  // A lease ends a server that is cut off, and unlike our own reads it is renewed by the mount itself.
  if (seen.has_lease || seen.has_storage || !seen.peer_has_storage) run_->connected = now;
  return run_->ending ? StepEnding(seen, now) : StepRunning(seen, now);
}

SupervisorCore::Action SupervisorCore::StepWithoutRun(const ServerObservation& seen, Time now) {
  phase_ = ServerPhase::kIdle;
  if (!seen.should_run || seen.holder == ServerObservation::Holder::kOther) {
    vacant_since_.reset();
    return Action::kNone;
  }
  if (!vacant_since_) vacant_since_ = now;
  if (!seen.has_storage) {
    phase_ = ServerPhase::kNoStorage;
    start_at_ = Time::zero();  // the outage may be why the last start failed
    return Action::kNone;
  }
  if (start_failed()) phase_ = ServerPhase::kFailed;
  const bool yields = !seen.is_preferred && now - *vacant_since_ < kStandbyDelay;
  return yields || now < start_at_ ? Action::kNone : Action::kStart;
}

SupervisorCore::Action SupervisorCore::StepRunning(const ServerObservation& seen, Time now) {
  if (!seen.should_run || seen.run_generation != seen.generation) {
    return End(Exit::kStopped, Action::kStop, now);
  }
  const Time timeout = seen.has_served ? kSilenceTimeout : kStartTimeout;
  if (now - run_->active >= kStallTimeout || now - run_->responded >= timeout) {
    return End(Exit::kHung, Action::kKillMount, now);
  }
  if (now - run_->connected >= kCutOffTimeout) return End(Exit::kCutOff, Action::kKillMount, now);
  if (seen.health == ServerHealth::kServing) {
    phase_ = ServerPhase::kServing;
  } else if (seen.health == ServerHealth::kStandby) {
    phase_ = ServerPhase::kIdle;
  } else {
    const bool starts = !seen.has_served || seen.health == ServerHealth::kRecovering;
    phase_ = starts ? ServerPhase::kStarting : ServerPhase::kUnresponsive;
  }
  return Action::kNone;
}

SupervisorCore::Action SupervisorCore::StepEnding(const ServerObservation& seen, Time now) {
  const Time waited = now - run_->signalled;
  if (waited >= kStopOverdueAfter) phase_ = ServerPhase::kStopOverdue;
  if (run_->last_signal == Action::kStop && waited >= kStopTimeout) {
    return End(Exit::kIgnoredStop, Action::kKillServer, now);
  }
  const bool is_frozen =
      seen.health == ServerHealth::kFrozen && now - run_->active >= kStallTimeout;
  const bool lingers = seen.health == ServerHealth::kStandby && waited >= kStandbyStopTimeout;
  if (is_frozen || lingers ||
      (run_->last_signal == Action::kKillServer && waited >= kFlushTimeout)) {
    return End(*run_->ending, Action::kKillMount, now);
  }
  return Action::kNone;
}

SupervisorCore::Action SupervisorCore::End(Exit why, Action how, Time now) {
  INVARIANT(run_.has_value() && how >= run_->last_signal);
  phase_ = why == Exit::kIgnoredStop ? ServerPhase::kStopOverdue : ServerPhase::kStopping;
  run_->ending = why;
  run_->last_signal = how;
  run_->signalled = now;
  return how;
}

SupervisorCore::Exit SupervisorCore::Exited(Time now, bool refused) {
  const Run run = std::exchange(run_, std::nullopt).value_or(Run{.began = now});
  const Exit why = run.ending.value_or(run.has_served ? Exit::kCrashed : Exit::kStartFailed);
  phase_ = ServerPhase::kIdle;
  if (why == Exit::kStartFailed || (why == Exit::kHung && !run.has_served)) {
    backoff_ = refused ? kRefusalBackoff : std::clamp(2 * backoff_, kFirstBackoff, kMaxBackoff);
    start_at_ = now + backoff_;
    phase_ = ServerPhase::kFailed;
  } else if (why == Exit::kCrashed && now - run.began < kStableAfter) {
    start_at_ = now + kFirstBackoff;  // it serves between its crashes, so this delay does not grow
  }
  return why;
}

SupervisorCore::Exit SupervisorCore::Fenced(Time now) {
  const Run run = std::exchange(run_, std::nullopt).value_or(Run{.began = now});
  phase_ = ServerPhase::kIdle;
  start_at_ = now + kFirstBackoff;
  return run.ending.value_or(Exit::kFenced);
}

const char* DescribeExit(SupervisorCore::Exit why) {
  switch (why) {
    case SupervisorCore::Exit::kStopped:
      return "stopped";
    case SupervisorCore::Exit::kIgnoredStop:
      return "did not stop in time and was killed";
    case SupervisorCore::Exit::kCrashed:
      return "exited unexpectedly";
    case SupervisorCore::Exit::kHung:
      return "hung and was killed";
    case SupervisorCore::Exit::kCutOff:
      return "was cut off from its storage nodes and was killed";
    case SupervisorCore::Exit::kStartFailed:
      return "exited during startup";
    case SupervisorCore::Exit::kFenced:
      return "lost its volume to another writer, or its lease expired";
  }
  return "";
}

}  // namespace hexad::servers
