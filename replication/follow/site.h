// The port through which backups, restores and mirrors reach one cluster. Code behind it uses no other
// clock, thread, log or random device, so the simulator runs it too.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "compute/io/blocking_port.h"
#include "replication/follow/log_reader.h"

namespace hexad::follow {

// It outlives what it has opened.
class Site {
 public:
  virtual ~Site() = default;

  // Only Create, Clone, Find and Open are used.
  virtual compute::Cluster& cluster() = 0;
  virtual std::shared_ptr<LogReader> Follow(const compute::VolumeEntry& volume,
                                            const FollowerOptions& options) = 0;
  virtual compute::BlockingPort& port() = 0;
  virtual CommitTime WallClock() = 0;
  virtual uint64_t Random() = 0;
  virtual std::stop_token stop_token() const = 0;
  // When the jump's backtrack was made. Nothing for other jumps, or if no record can be read now.
  virtual std::optional<CommitTime> BacktrackTimeOf(const std::string& /*volume*/,
                                                    const Jump& /*jump*/) {
    return std::nullopt;
  }
};

// CANCELLED once a stop is requested.
absl::Status CheckRunning(const Site& site);
absl::Status Sleep(Site& site, Duration pause);

// Opens the volume with the site's stop token and a small cache. NOT_FOUND if the name now belongs to
// another timeline than `timeline`; 0 stands for any.
absl::StatusOr<std::shared_ptr<compute::Volume>> OpenVolume(Site& site, const std::string& name,
                                                            TimelineId timeline,
                                                            compute::OpenOptions options);
// The newest manifest that a read quorum has, whatever the volume's role. It fences nobody.
absl::StatusOr<quorum::Manifest> Inspect(Site& site, const std::string& name);
// NOT_FOUND if the volume was dropped, or its name is another timeline's.
absl::StatusOr<compute::VolumeEntry> FindTimeline(Site& site, const std::string& name,
                                                  TimelineId timeline);

}  // namespace hexad::follow
