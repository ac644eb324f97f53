// Logs that a mount's commits have stalled, once and only if it lasts: a writer that moves to a higher
// epoch is back at once.
#pragma once

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "compute/core/user_error.h"
#include "quorum/base/instant.h"

namespace hexad::compute::files {

// Not thread-safe.
class StallLog {
 public:
  explicit StallLog(size_t buffer_bytes) : buffer_bytes_(buffer_bytes) {}

  void Stalled(const absl::Status& why, Instant now) {
    since_ = std::min(since_, now);
    const bool lasts = now - since_ >= Duration::Seconds(1);
    if (logged_ || (!lasts && UserErrorOf(why) != UserError::kCommitUnknown)) return;
    logged_ = true;
    spdlog::warn(
        "writes cannot become durable: {}. fsync blocks until the quorum returns; writes block "
        "once {} MiB are buffered",
        std::string(why.message()), buffer_bytes_ >> 20);
  }
  void Ordered() {
    if (!logged_) since_ = Instant::Never();
  }
  void Durable(Instant now) {
    if (logged_) spdlog::info("writes resumed after {} ms", (now - since_).millis());
    logged_ = false;
    since_ = Instant::Never();
  }

 private:
  size_t buffer_bytes_;
  Instant since_ = Instant::Never();
  bool logged_ = false;
};

}  // namespace hexad::compute::files
