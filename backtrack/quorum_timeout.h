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
  // Over all attempts. A backtrack must end before its caller gives up, which is after 20 s.
  static constexpr Duration kLongestExtension = Duration::Seconds(10);

  explicit QuorumTimeout(const OpeningOptions& options)
      : timeout_(options.read_only_after), is_backtrack_(options.backtrack.has_value()) {}

  void Restart(Instant now) { since_ = now; }
  // A needed member is catching up. A backtrack waits for that; readers should not.
  void Extend(Instant now) {
    if (!is_backtrack_) return;
    extended_until_ = std::min(extended_until_, now + kLongestExtension);
    if (now < extended_until_) since_ = now;
  }

  Instant deadline() const { return since_ + timeout_; }
  absl::Status BacktrackError(const std::string& volume, Instant now) const {
    const char* const why =
        now < extended_until_ ? "" : ": a node is still catching up; try again later";
    return absl::UnavailableError(
        absl::StrCat("volume ", volume, " has no write quorum to go back with", why));
  }

 private:
  Duration timeout_;
  bool is_backtrack_;
  Instant since_;  // the last Restart, or an Extend before `extended_until_`
  Instant extended_until_ = Instant::Never();  // set once, by the first Extend
};

}  // namespace hexad::backtrack
