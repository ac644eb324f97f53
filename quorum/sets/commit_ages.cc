#include "quorum/sets/commit_ages.h"

#include <algorithm>

namespace hexad::quorum {

void CommitAges::BeginEpoch(Lsn vdl, Instant now) {
  if (!samples_.empty() && samples_.back().vdl != vdl) samples_.clear();
  Observe(vdl, now);
}

void CommitAges::Observe(Lsn vdl, Instant now) {
  const size_t count = samples_.size();
  if (vdl <= (count == 0 ? Lsn::None() : samples_.back().vdl)) return;
  if (count >= 2 && now - samples_[count - 2].at < window_ / kSamplesPerWindow) samples_.pop_back();
  samples_.push_back({vdl, now});
  while (samples_.size() > 1 && samples_[1].at + window_ <= now) samples_.erase(samples_.begin());
}

void CommitAges::Exclude(Instant since, Instant now) {
  for (Sample& sample : samples_) sample.at = std::min(sample.at + (now - since), now);
}

Lsn CommitAges::Expired(Instant now) const {
  Lsn expired;
  for (const Sample& sample : samples_) {
    if (sample.at + window_ <= now) expired = sample.vdl;
  }
  return expired;
}

Instant CommitAges::Passes(Lsn lsn) const {
  const auto above = std::ranges::upper_bound(samples_, lsn, {}, &Sample::vdl);
  return above == samples_.end() ? Instant::Never() : above->at + window_;
}

}  // namespace hexad::quorum
