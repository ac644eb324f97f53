#include "compute/host/ack_times.h"

#include <algorithm>
#include <vector>

#include "compute/host/refills.h"

namespace hexad::compute {

void AckTimes::Look(const VolumeStatus& volume, Instant now) {
  for (const quorum::PgDescription& pg : volume.pgs) {
    for (const auto& member : pg.members) {
      if (IsSuperseded(pg, member)) continue;
      auto& [last_ack, samples] = segments_[{pg.pg, member.node}];
      if (member.last_ack != last_ack && member.last_ack > Duration()) {
        samples.push_back({now, member.last_ack});
      }
      last_ack = member.last_ack;
      while (!samples.empty() &&
             (samples.size() > kMostSamples || now - samples.front().at > kForgottenAfter)) {
        samples.pop_front();
      }
    }
  }
}

std::optional<AckTimes::Figures> AckTimes::Of(PgId pg, const NodeId& node) const {
  const auto segment = segments_.find({pg, node});
  if (segment == segments_.end() || segment->second.samples.size() < kFewestSamples) {
    return std::nullopt;
  }
  std::vector<Duration> times;
  for (const Sample& sample : segment->second.samples) times.push_back(sample.took);
  std::sort(times.begin(), times.end());
  return Figures{.fastest = times.front(), .median = times[times.size() / 2]};
}

}  // namespace hexad::compute
