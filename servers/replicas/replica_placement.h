// Decides which hosts run a server's replicas. Each host computes that from the same reports. While
// they disagree, two may run one replica, which only costs it a restart. No clock or I/O.
#pragma once

#include <string>
#include <vector>

#include "servers/reports/candidates.h"

namespace hexad::servers {

// The index of the replica that `host` should run, from 1; 0 for none. Standbys come before the
// active host, and a replica stays where it is if it can.
int PlaceReplica(std::vector<ServerReport> hosts, const std::string& host, int replicas);
// The same for a number that follows the load, whose changes must close no session: a replica also
// stays on the active host, and a retired one keeps its host from running another.
int PlaceScaledReplica(std::vector<ServerReport> hosts, const std::string& host, int wanted);

}  // namespace hexad::servers
