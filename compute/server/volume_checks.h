// What a compute asks storage before it opens a volume for writing, or keeps it open.
#pragma once

#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"

namespace hexad::compute {

// Segments call a writer heard for three seconds after its last word. Whoever is heard for longer
// lives.
inline constexpr Duration kLastWord = Duration::Seconds(4);

// OK if no other writer has taken over, or if the volume is open read-only.
absl::Status AwaitLease(Volume& volume, Duration timeout = Duration::Seconds(5));

// The volume is a mirror, was demoted, or is being restored.
bool IsRoleError(const absl::Status& status);
// FAILED_PRECONDITION if the volume has a file system.
absl::Status CheckHoldsNoFiles(const std::string& name, Volume& volume);

// Thread-safe. All but NoteLeft wait for storage: call them without a lock.
class VolumeChecks {
 public:
  explicit VolumeChecks(Cluster& cluster) : cluster_(cluster) {}

  // Opens it read-only, which disturbs no writer.
  absl::StatusOr<std::shared_ptr<Volume>> Look(const std::string& name);
  // To open a volume for writing takes it from its mount, and no client of a compute can use files.
  // What cannot be looked at now is left to the opening, which will say why.
  absl::Status CheckHoldsNoFiles(const std::string& name);
  // NOT_FOUND if the volume was dropped, even if another one has its name now. Without a timeline,
  // any volume of that name will do that holds no files.
  absl::Status CheckExists(const std::string& name, TimelineId timeline);
  // Also OK if its role cannot be read now.
  absl::Status CheckPrimary(const std::string& name);

  // This process has closed the volume; its segments may still call it heard.
  void NoteLeft(const std::string& name, EpochId epoch);
  // How to open it for a client: whoever writes to a volume keeps it.
  OpenOptions ForClient(const std::string& name);

 private:
  struct Left {
    EpochId epoch;
    Instant at;
  };

  Cluster& cluster_;
  absl::Mutex mutex_;
  std::map<std::string, Left> left_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
