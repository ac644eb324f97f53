// One volume of a read replica: a handle that follows the log, and the surveys that ReadGate needs.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/failover/core/read_gate.h"
#include "process/backtrack_file.h"

namespace hexad::compute {

// Thread-safe. `cluster` and `backtracks` must outlive it.
class FollowedVolume {
 public:
  FollowedVolume(Cluster& cluster, process::BacktrackFile& backtracks,
                 std::shared_ptr<Volume> volume, Duration max_lag);

  const std::shared_ptr<Volume>& volume() const { return volume_; }
  // Whether a statement may begin: RETRY with the reason, or NOT_FOUND once the volume was dropped.
  // Never waits.
  absl::Status Check();
  // Check, after a survey if one is due. It waits only in the first seconds of a refusal.
  absl::Status Admit();
  void SurveyIfDue();
  std::optional<Duration> Lag();

 private:
  bool IsWorthWaiting();
  void Observe() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Refusal(ReadGate::Verdict verdict) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Cluster& cluster_;
  process::BacktrackFile& backtracks_;
  const std::shared_ptr<Volume> volume_;
  const quorum::Manifest opened_;
  const Duration max_lag_;
  absl::Mutex surveying_ ABSL_ACQUIRED_BEFORE(mutex_);
  absl::Mutex mutex_;
  ReadGate gate_ ABSL_GUARDED_BY(mutex_);
  absl::Status last_survey_ ABSL_GUARDED_BY(mutex_);               // NOT_FOUND is final
  Instant wait_until_ ABSL_GUARDED_BY(mutex_) = Instant::Never();  // set by the first refusal
};

}  // namespace hexad::compute
