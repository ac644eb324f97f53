// When a backup abandons an unfinished image after an error, and starts one at a newer LSN.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>

#include "absl/status/status.h"
#include "quorum/base/instant.h"

namespace hexad::backup {

class ImageRestarts {
 public:
  // False: retry the failed step.
  bool Abandons(const absl::Status& error, Instant now) {
    if (absl::IsOutOfRange(error) || absl::IsAborted(error)) return true;
    // If only a damaged copy still retains the LSN, the others have the page at a newer one.
    // But it may be damaged at every LSN, and abandoned chunks stay until an image is complete.
    if (!absl::IsDataLoss(error) || now < next_for_damage_) return false;
    next_for_damage_ = now + pause_;
    pause_ = std::min(pause_ * 4, kLongestPause);
    return true;
  }
  void ImageCompleted() { *this = ImageRestarts(); }

 private:
  static constexpr Duration kLongestPause = Duration::Seconds(int64_t{24} * 3600);

  Instant next_for_damage_;                // before it, DATA_LOSS abandons no image
  Duration pause_ = Duration::Seconds(4);  // grows with each image that damage has cost
};

}  // namespace hexad::backup
