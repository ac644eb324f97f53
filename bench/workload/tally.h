// The MTRs of a run that are in flight, and how the others ended: what completions change and the
// run's driver waits for.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "bench/workload/ack_counter.h"
#include "bench/workload/ack_log.h"
#include "bench/workload/write_workload.h"
#include "process/cond_var.h"

namespace hexad::workload {

// How often the driver looks at the time.
inline constexpr auto kLook = std::chrono::milliseconds(20);

Duration Since(std::chrono::steady_clock::time_point start);

// Thread-safe. Completions come on the volume's threads, some of them after the run has given up
// waiting: they hold this by shared_ptr.
//
// With one MTR in flight and nothing to do between two, a completion *hands on*: it submits the next
// MTR itself, so that no other thread has to wake up, and keeps the place in flight meanwhile.
class Tally {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Rules {
    uint32_t depth = 1;
    uint32_t count_at = 0;  // 0: commits count when they are durable
    Duration ack_timeout;
    bool keeps_acks = false;
    bool hands_on = false;
    std::shared_ptr<Timeline> timeline = {};
  };
  explicit Tally(const Rules& rules);

  // --- the driver ---
  struct Room {
    bool ended = false;
    bool is_free = false;
    std::vector<AckLine> acks = {};  // for the log
  };
  Room AwaitRoom();  // for at most kLook
  void TakePlace();
  // Ends the run. `had_place`: of TakePlace.
  void Refused(const absl::Status& why, bool had_place);
  // What is not answered in time becomes unknown. Returns the acks that are not yet in the log.
  std::vector<AckLine> AwaitLastAnswers();
  void Fill(WriteProgress& progress);  // and begins the next interval
  void Fill(WriteResult& result);

  // --- completions; true: hand on, and then call HandedOn ---
  bool Completed(const absl::Status& status, Time start, const AckLine& line);
  void HandedOn(bool submitted);
  // These three instead of Completed, with Rules::count_at. False of Ordered: the run was given up.
  bool Ordered(const AckLine& line, Time start);
  bool Acked(const NodeId& node, Lsn up_to);
  void Durable(Lsn lsn, const absl::Status& status);

 private:
  void AddResult(uint64_t micros, const AckLine& line) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Tells the counter something, and takes what follows from it.
  template <class Tell>
  bool Recount(bool may_hand_on, const Tell& tell) ABSL_LOCKS_EXCLUDED(mutex_);
  void GiveUpCounting(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void EndIfAnAckIsOverdue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsAnswered() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Rules rules_;
  absl::Mutex mutex_;
  process::CondVar changed_;
  uint64_t in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t acked_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t failed_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t unknown_ ABSL_GUARDED_BY(mutex_) = 0;
  compute::Histogram commit_us_ ABSL_GUARDED_BY(mutex_);
  compute::Histogram interval_us_ ABSL_GUARDED_BY(mutex_);
  absl::Status ended_ ABSL_GUARDED_BY(mutex_);
  std::vector<AckLine> acks_ ABSL_GUARDED_BY(mutex_);
  bool driver_waits_ ABSL_GUARDED_BY(mutex_) = false;
  bool hands_on_ ABSL_GUARDED_BY(mutex_);
  bool handing_on_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<AckCounter> counter_ ABSL_GUARDED_BY(mutex_);  // until the run ends
};

}  // namespace hexad::workload
