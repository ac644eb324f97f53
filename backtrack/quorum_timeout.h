// How long a step of a recovery waits for a write quorum. After that, a recovery offers read-only
// access, and a backtrack fails.
//
// Deterministic. Not thread-safe.
#pragma once

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "backtrack/opening.h"
#include "quorum/base/instant.h"

namespace hexad::backtrack {

class QuorumTimeout {
 public:
  // From the first Extend, over all attempts. That leaves the other steps 8 of the 20 s after which
  // the caller reports an unknown outcome.
  static constexpr Duration kLongestExtension = Duration::Seconds(10);

  explicit QuorumTimeout(const OpeningOptions& options)
      : timeout_(options.read_only_after), is_backtrack_(options.backtrack.has_value()) {}

  void Restart(Instant now) {
    since_ = now;
    was_denied_ = false;
  }
  // A needed member is catching up. A backtrack waits for that; readers should not.
  void Extend(Instant now) {
    if (!is_backtrack_) return;
    extended_until_ = std::min(extended_until_, now + kLongestExtension);
    was_denied_ = now >= extended_until_;
    if (!was_denied_) since_ = now;
  }

  Instant deadline() const { return since_ + timeout_; }
  absl::Status BacktrackError(const std::string& volume) const {
    const char* const why = was_denied_ ? ": a node is still catching up; try again later" : "";
    return absl::UnavailableError(
        absl::StrCat("volume ", volume, " has no write quorum to go back with", why));
  }

 private:
  Duration timeout_;
  bool is_backtrack_;
  Instant since_;  // the last Restart, or an Extend before `extended_until_`
  Instant extended_until_ = Instant::Never();  // set once, by the first Extend
  bool was_denied_ = false;                    // an Extend since the last Restart came too late
};

}  // namespace hexad::backtrack
