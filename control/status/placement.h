// The zone in which a volume's database server or compute runs, and what can take over from it.
// Quorums alone do not say what clients see when a zone fails: it may hold their server.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

struct Standby {
  std::string name;  // a compute, the compute beside a local supervisor, or a host
  std::string zone;  // empty: not known
  bool ready = false;
  // Injected partitions leave it without a write quorum: now, or once the active zone is lost.
  bool is_cut_off = false;
  bool needs_active_zone = false;
};

// Empty if nothing serves the volume, or if it is a plain mount or a bench.
struct Placement {
  std::string name = {};
  std::string zone = {};  // empty: in no zone, or not known
  std::vector<Standby> standbys = {};

  // One that could take over if this zone were lost. nullptr: there is none.
  const Standby* Successor() const;
  // "losing zone a causes a failover to zone b". Empty without a zone.
  std::string ZoneLossText() const;
};

Placement PlacementOf(const VolumePicture& volume, const ClusterStatus& cluster);

// Would it have a write quorum without the nodes in `lost`, given its own injected partitions?
bool ReachesQuorum(const Standby& standby, const VolumePicture& volume,
                   const ClusterStatus& cluster, const std::set<std::string>& lost);

}  // namespace hexad::control
