#include "servers/replicas/replica_core.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::servers {
namespace {

RunDefect DefectOfRun(const RunObservation& run, uint64_t generation) {
  return std::max(run.defect,
                  run.generation == generation ? RunDefect::kNone : RunDefect::kNewGeneration);
}

bool ServesWithin(const RunObservation& run, ReplicaTime lag, ReplicaTime now) {
  return run.ready_at && now - *run.ready_at < ReplicaCore::kSilenceTimeout && run.fresh_at &&
         now - *run.fresh_at <= lag;
}

// Those that the user caused on the primary need no backoff.
bool IsRunFailure(RunDefect defect) {
  return defect != RunDefect::kSettingsChanged && defect < RunDefect::kNewGeneration;
}

}  // namespace

// Dropping a sample can only overstate the lag.
void LagMeter::NotePrimary(const LogPosition& position, ReplicaTime asked_at) {
  if (pending_.size() == kMaxSamples || (!pending_.empty() && pending_.back().position == position))
    pending_.pop_back();
  pending_.push_back({position, asked_at});
}

void LagMeter::NoteReplayed(const LogPosition& position) {
  const auto newest = std::find_if(pending_.rbegin(), pending_.rend(), [&](const Sample& sample) {
    return position.Covers(sample.position);
  });
  if (newest == pending_.rend()) return;
  fresh_at_ = newest->asked_at;
  pending_.erase(pending_.begin(), newest.base());
}

const char* DescribeDefect(RunDefect defect) {
  switch (defect) {
    case RunDefect::kNone:
      break;
    case RunDefect::kSettingsChanged:
      return "the primary's settings changed";
    case RunDefect::kAccessChanged:
      return "the primary's access rules changed";
    case RunDefect::kReplayPaused:
      return "its replay is paused";
    case RunDefect::kSlotLost:
      return "its replication slot is lost";
    case RunDefect::kStuck:
      return "it did not catch up";
    case RunDefect::kBaseLost:
      return "the nodes no longer have its base";
    case RunDefect::kExited:
      return "it failed";
    case RunDefect::kPromoted:
      return "it no longer follows the primary";
    case RunDefect::kNewGeneration:
      return "a command restarted the primary";
    case RunDefect::kBacktracked:
      return "the volume was backtracked";
  }
  return "it was stopped";
}

ReplicaCore::Action ReplicaCore::Step(const ReplicaObservation& seen, ReplicaTime now) {
  INVARIANT(seen.current || !is_routed_);
  if (std::exchange(generation_, seen.generation) != seen.generation) {
    failures_ = 0;
    start_at_ = now;
  }
  if (seen.current) {
    if (const RunDefect defect = JudgeCurrent(seen, now); defect != RunDefect::kNone) {
      is_routed_ = false;
      last_defect_ = defect;
      if (IsRunFailure(defect) && now - adopted_at_ < kStableAfter) CountFailure(now);
      return Action::kDiscardCurrent;
    }
  }
  if (seen.starting) return StepStarting(seen, now);
  if (seen.current && seen.current->defect == RunDefect::kNone) {
    if (now - adopted_at_ >= kStableAfter) failures_ = 0;
    return Action::kNone;
  }
  if (!seen.primary_serves || now < start_at_) return Action::kNone;
  started_at_ = now;
  return Action::kStart;
}

// Returns why it must be discarded now. It returns to the reader address at half of the limit, so
// that a lag near the limit does not close sessions again and again.
RunDefect ReplicaCore::JudgeCurrent(const ReplicaObservation& seen, ReplicaTime now) {
  const RunObservation& run = *seen.current;
  const RunDefect defect = DefectOfRun(run, seen.generation);
  if (defect >= RunDefect::kStuck) return defect;
  is_routed_ = ServesWithin(run, is_routed_ ? seen.max_lag : seen.max_lag / 2, now);
  if (defect != RunDefect::kNone && (!is_routed_ || successor_failed_)) return defect;
  if (is_routed_ || !run.reaches_primary) excused_at_ = now;
  return now - excused_at_ >= kCatchUpTimeout ? RunDefect::kStuck : RunDefect::kNone;
}

ReplicaCore::Action ReplicaCore::StepStarting(const ReplicaObservation& seen, ReplicaTime now) {
  RunDefect defect = DefectOfRun(*seen.starting, seen.generation);
  if (now - started_at_ >= kStartTimeout) defect = std::max(defect, RunDefect::kStuck);
  if (defect != RunDefect::kNone) {
    last_defect_ = defect;
    if (IsRunFailure(defect)) {
      successor_failed_ = true;
      CountFailure(now);
    }
    return Action::kDiscardStarting;
  }
  if (!ServesWithin(*seen.starting, seen.max_lag, now)) return Action::kNone;
  if (seen.current) last_defect_ = seen.current->defect;
  is_routed_ = true;
  successor_failed_ = false;
  adopted_at_ = excused_at_ = now;
  return Action::kAdopt;
}

void ReplicaCore::CountFailure(ReplicaTime now) {
  constexpr int kMaxDoublings = 10;
  start_at_ =
      now + std::min(kFirstBackoff * (1 << std::min(failures_, kMaxDoublings)), kMaxBackoff);
  ++failures_;
}

}  // namespace hexad::servers
