// What computes report to each other, and the two rules by which one defers to another.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "quorum/base/types.h"

namespace hexad::compute {

// A volume that a compute has opened for writing, or is opening.
struct ServedVolume {
  std::string name;
  TimelineId timeline = {};  // zero until it is open
  uint32_t epoch = 0;
  bool kept = true;
  bool fenced = false;
};

struct PeerRole {
  bool standby = false;
  bool healthy = false;                    // a writer: it accepts writes, and storage responds
  bool reaches_nodes = false;              // a standby: its last request to storage succeeded
  bool taking_over = false;                // a standby: its volume recovery is running
  uint64_t changes = 0;                    // increases when the role or the volumes change
  std::vector<ServedVolume> volumes = {};  // sorted by name
};

using PeerRoles = std::map<std::string, PeerRole>;  // by compute id

// Whether `peer` has replaced the writer that serves `own`. Of two writers with a volume in common,
// at most one is replaced by the other.
bool IsReplacedBy(const std::vector<ServedVolume>& own, const PeerRole& peer);
// Whether the standby `id` leaves the takeover to one of these peers.
bool YieldsTo(const std::string& id, const PeerRoles& peers);

}  // namespace hexad::compute
