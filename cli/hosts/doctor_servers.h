// What doctor checks about the database servers of a cluster on hosts, from the administrator's machine.
#pragma once

#include "cli/doctor.h"
#include "control/status/picture.h"
#include "launcher/cluster_record.h"

namespace hexad::cli {

// Connects to each server's port on every candidate. A server that may pause is left alone, because a
// connection would keep it awake.
void CheckServerPorts(const control::ClusterStatus& cluster, Findings& findings);
// What the active candidates have found out about their servers.
void AddServerFindings(const control::ClusterStatus& cluster, Findings& findings);
// Reports a directory that is older than the bundles on the hosts.
void CheckDirectoryIsCurrent(const launcher::ClusterRecord& record,
                             const control::ClusterStatus& cluster, Findings& findings);

void CheckRunnersHaveFiles(const control::ClusterStatus& cluster, Findings& findings);

}  // namespace hexad::cli
