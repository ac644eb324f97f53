// What a running backup, mirror or restore reports about itself.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "replication/follow/site.h"

namespace hexad::follow {

struct CopyProgress {
  uint64_t done_bytes = 0;  // of pages that were compared or copied
  uint64_t total_bytes = 0;
  uint64_t copied_pages = 0;
};

struct Progress {
  std::optional<LogPosition> position;  // up to here the log is stored
  // It has every commit that was durable at this time, by this machine's clock or by the writer's.
  // The lag is the time since.
  CommitTime current_at;
  std::optional<CopyProgress> copy;  // while an image is copied
  quorum::Retention retention;       // of the source: a longer lag causes a jump
  std::string waiting_for;           // empty while the log can be read
};

// Keeps a Progress up to date with a reader, and notices when the volume is gone.
class ProgressTracker {
 public:
  ProgressTracker(Site& source, compute::VolumeEntry volume)
      : source_(source), volume_(std::move(volume)) {}

  Progress& progress() { return progress_; }
  void Stored(const LogPosition& position);
  // `all_stored`: the consumer has stored every event that it took. NOT_FOUND if the volume is gone.
  absl::Status Update(const LogReader& reader, bool all_stored);

 private:
  Site& source_;
  const compute::VolumeEntry volume_;
  Progress progress_;
  std::optional<Instant> check_name_at_;
};

}  // namespace hexad::follow
