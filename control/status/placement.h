// The zone in which a volume's database server or compute runs, and what can take over from it.
// Quorums alone do not say what clients see when a zone fails: it may hold their server.
#pragma once

#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

struct Standby {
  std::string name;  // a compute, the compute beside a local supervisor, or a host
  std::string zone;  // empty: not known
  bool ready = false;
};

// Empty if nothing serves the volume, or if it is a plain mount or a bench.
struct Placement {
  std::string name = {};
  std::string zone = {};  // empty: in no zone, or not known
  std::vector<Standby> standbys = {};

  // One that is ready, in another zone. nullptr: there is none.
  const Standby* Successor() const;
  // "losing zone a causes a failover to zone b". Empty without a zone.
  std::string ZoneLossText() const;
};

Placement PlacementOf(const VolumePicture& volume, const ClusterStatus& cluster);

}  // namespace hexad::control
