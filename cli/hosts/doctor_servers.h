// What doctor checks about the database servers of a cluster on hosts, from the administrator's machine.
#pragma once

#include "control/status/picture.h"
#include "launcher/cluster_record.h"

namespace hexad::cli {

// Connects to each server's port on every candidate. A server that may pause is left alone, because a
// connection would keep it awake.
void CheckServerPorts(const control::ClusterStatus& cluster, control::Problems& problems);
// Reports a directory that is older than the bundles on the hosts.
void CheckDirectoryIsCurrent(const launcher::ClusterRecord& record,
                             const control::ClusterStatus& cluster, control::Problems& problems);

void CheckRunnersHaveFiles(const control::ClusterStatus& cluster, control::Problems& problems);

}  // namespace hexad::cli
