// When a writer that commits nothing raises the retention floor R (docs/internals/forks.md).
#pragma once

#include <algorithm>
#include <optional>

#include "quorum/base/instant.h"
#include "quorum/sets/commit_ages.h"
#include "quorum/sets/membership.h"

namespace hexad::quorum {

class IdleExpiry {
 public:
  // A clone may cap R, and each attempt writes the manifest.
  static constexpr Duration kRetryAfter = Duration::Seconds(10);

  // A writer is idle after `pause` without a commit. History ages during an outage that is shorter
  // than `min_outage`.
  IdleExpiry(Duration pause, Duration min_outage) : pause_(pause), min_outage_(min_outage) {}

  void SetRetention(const Retention& retention) {
    window_ = Duration::Millis(retention.window_ms);
    ages_.SetWindow(window_);
  }
  void BeginEpoch(const Retention& retention, Lsn vdl, Instant now) {
    SetRetention(retention);
    ages_.BeginEpoch(vdl, now);
    epoch_began_ = last_activity_ = now;
    requested_ = Lsn::None();
  }
  void Committed(Lsn vdl, Instant now) {
    ages_.Observe(vdl, now);
    last_activity_ = now;
  }
  void SetAvailable(bool available, Instant now) {
    if (available && outage_since_.has_value() && now - *outage_since_ >= min_outage_) {
      ages_.Exclude(*outage_since_, now);
    }
    outage_since_ = available ? std::nullopt : std::optional(outage_since_.value_or(now));
  }
  // When Next is due, given the R that a write quorum stores.
  Instant Deadline(Lsn retained_from) const {
    if (outage_since_.has_value()) return Instant::Never();
    const Duration pause = requested_ > retained_from ? kRetryAfter : pause_;
    return std::max(ages_.Passes(retained_from), last_activity_ + pause);
  }
  // When an epoch without a commit makes an empty one, so that a backtrack's branch can expire.
  Instant EmptyCommitDeadline() const { return epoch_began_ + std::max(window_, kRetryAfter); }
  // The R to request.
  Lsn Next(Instant now) {
    last_activity_ = now;
    requested_ = ages_.Expired(now);
    return requested_;
  }

 private:
  Duration pause_;
  Duration min_outage_;
  std::optional<Instant> outage_since_;
  CommitAges ages_;
  Duration window_;
  Instant epoch_began_;
  Instant last_activity_;
  Lsn requested_;
};

}  // namespace hexad::quorum
