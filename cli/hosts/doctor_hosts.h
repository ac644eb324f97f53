// `hexad doctor` for a cluster on hosts. It sees only what the processes report over gRPC.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/doctor.h"
#include "control/node_clocks.h"

namespace hexad::cli {

// In these, `probes[i]` is of `record.nodes[i]`, and each host is reported once.
// Hosts, and this machine, whose clock is at least a second from the median of the nodes'.
void CheckClocks(const launcher::ClusterRecord& record,
                 const std::vector<control::NodeProbe>& probes, control::Problems& problems);
void CheckClusterFiles(const launcher::ClusterRecord& record,
                       const std::vector<control::NodeProbe>& probes, control::Problems& problems);
// Those that expire within 30 days. `own_expires_s` is of the administrator's; 0 without TLS.
void CheckCertificates(const launcher::ClusterRecord& record,
                       const std::vector<control::NodeProbe>& probes, int64_t own_expires_s,
                       control::Problems& problems);

// In place of Examine.
control::Problems ExamineHosts(launcher::Launcher& launcher);

}  // namespace hexad::cli
