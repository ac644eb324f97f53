// What a compute remembers of its open volumes over time, for whoever looks later: each second of the
// last hour, when epochs began, how segments were filled again. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/host/ack_times.h"
#include "compute/host/commit_seconds.h"
#include "compute/host/refills.h"
#include "proto/compute.pb.h"

namespace hexad::compute {

class VolumeWatch {
 public:
  static constexpr uint32_t kMaxReceipts = 256;

  // To be called a few times a second with the volumes that are open, by name.
  void Look(const std::map<std::string, std::shared_ptr<Volume>>& open, Instant now,
            CommitTime wall);

  // Seconds that ended after this Unix time, the newest last.
  std::vector<CommitSecond> SecondsAfter(const std::string& volume, int64_t t_ms) const;
  // The response to RecentCommits, of a compute or a mount.
  void ReportCommits(const Volume& volume, const v1::RecentCommitsRequest& request,
                     v1::RecentCommitsAnswer* answer) const;
  // Adds to the description of `status` what only time tells: refills, and when epochs began.
  void AddTo(const VolumeStatus& status, v1::VolumeState& described);

 private:
  struct Watched {
    std::weak_ptr<Volume> volume;
    Instant seen;
    Instant counted;  // when the last second was added,
    Instant due;      // and when the next one will be
    Lsn last_vdl;
    bool large_and_idle = false;  // then it is sampled only once a second
    CommitSeconds seconds;
    AckTimes ack_times;
    Refills refills;
    std::map<uint32_t, int64_t> epochs;  // by number: when they began, in Unix time
  };
  static void NoteEpoch(const VolumeStatus& status, Watched& watched);
  static void LookAt(const std::shared_ptr<Volume>& volume, Instant now, int64_t wall_ms,
                     Watched& watched);

  mutable absl::Mutex mutex_;
  std::map<std::string, Watched> volumes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
