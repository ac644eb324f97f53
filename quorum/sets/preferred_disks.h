// Which disks a new PG may use. Running nodes come first, and among equals those that are not drained.
// A zone that lacks such nodes falls back to the others, so that volumes can be created and can grow
// during an outage. A repair later moves or rebuilds those copies.
#pragma once

#include <map>
#include <vector>

#include "quorum/sets/membership.h"

namespace hexad::quorum {

struct CandidateDisk {
  AzId az;
  Incarnation disk;  // the last one known, if the node is not running
  bool running = false;
  bool drained = false;  // also if it is being replaced, or has left the cluster file
};

// The roster for PlaceSegments, by node id. If no placement exists, PlaceSegments says why.
std::vector<RosterNode> PreferredDisks(const std::map<NodeId, CandidateDisk>& candidates,
                                       int copies);

}  // namespace hexad::quorum
