#include "compute/failover/core/roles.h"

#include <algorithm>

namespace hexad::compute {

bool IsReplacedBy(const std::vector<ServedVolume>& own, const PeerRole& peer) {
  if (peer.standby) return false;
  if (peer.healthy && std::ranges::all_of(own, &ServedVolume::fenced)) return true;
  // Both lists are sorted by name, so both writers compare the same volume.
  for (const ServedVolume& theirs : peer.volumes) {
    const auto ours = std::ranges::find(own, theirs.timeline, &ServedVolume::timeline);
    if (theirs.timeline == TimelineId() || ours == own.end()) continue;
    return theirs.epoch > ours->epoch;
  }
  return false;
}

bool YieldsTo(const std::string& id, const PeerRoles& peers) {
  return std::ranges::any_of(peers, [&id](const auto& peer) {
    const auto& [other, role] = peer;
    return role.standby && (role.taking_over || (other < id && role.reaches_nodes));
  });
}

}  // namespace hexad::compute
