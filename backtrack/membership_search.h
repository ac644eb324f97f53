// Finds the PGs of an open volume after their members were replaced without its knowledge, for
// example while its process was paused. While a PG's connected members are not a write quorum, it
// polls all other nodes. A new member rejects the poll and returns the current membership.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/sets/membership.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::backtrack {

class MembershipSearch {
 public:
  static constexpr Duration kInterval = Duration::Seconds(1);

  // Call this when a connection or a membership has changed.
  void Schedule(Instant now) { deadline_ = std::min(deadline_, now + kInterval); }
  Instant deadline() const { return deadline_; }
  // The polls that are due. `connected` maps nodes to their disks.
  std::vector<quorum::Send> Polls(const quorum::Manifest& manifest, EpochId epoch,
                                  const std::map<NodeId, Incarnation>& connected, Instant now);

 private:
  Instant deadline_ = Instant::Never();
};

}  // namespace hexad::backtrack
