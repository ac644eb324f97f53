// Waits until the candidates on a cluster's hosts have followed a change of a server's register.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/server_register.h"
#include "process/wait.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

absl::StatusOr<std::vector<proto::Caller>> ListReporters(const control::Cluster& cluster);
absl::StatusOr<std::vector<ServerReport>> ListCandidates(const control::Cluster& cluster,
                                                         const std::string& volume);

absl::Status ChangedByAnotherCommand(const std::string& volume);  // ABORTED

// Until every host's reader address leads to all replicas that have a host. Returns their number.
absl::StatusOr<int> AwaitHostReplicas(const control::Cluster& cluster, const std::string& volume,
                                      const control::ServerSpec& spec);
inline constexpr process::Millis kServerStopTimeout{60'000};
// Until every candidate that is heard has released the volume. One that is cut off loses its lease.
absl::Status AwaitNoServer(const control::Cluster& cluster, const std::string& volume,
                           process::Millis timeout = kServerStopTimeout);
// Likewise after its register was emptied, or until a new volume of that name has a server.
absl::Status AwaitServerRemoved(const control::Cluster& cluster, const std::string& volume);

}  // namespace hexad::servers
