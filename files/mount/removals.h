// How long a change waits for space after a file was removed. The file is freed when the kernel forgets
// it, and later requests may overtake that message: `rm big; echo > small` would fail on a full volume.
#pragma once

#include <algorithm>

#include "quorum/base/instant.h"

namespace hexad::compute::files {

// Not thread-safe.
class Removals {
 public:
  void Note(Instant now) { freed_by_ = now + kForgottenWithin; }

  // Whether a change that finds no space is tried again at `deadline`. That is the change's own, Never()
  // at first, so that later removals do not prolong its wait.
  bool MayFree(Instant now, Instant& deadline) const {
    deadline = std::min(deadline, freed_by_);
    return now < deadline;
  }

 private:
  static constexpr Duration kForgottenWithin = Duration::Millis(100);

  Instant freed_by_;
};

}  // namespace hexad::compute::files
