// The ports of a local cluster's database servers. The first few are in the cluster's own block, and
// the rest in extra blocks that it claims as needed. A port stays assigned while its server is down.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"
#include "servers/settings/retired_ports.h"

namespace hexad::launcher {

// Offsets within an extra block. Commands and supervisors assign ports under different locks, so
// each kind has its own range.
struct PortRange {
  int first;
  int last;
};
inline constexpr PortRange kPublicPorts{0, 29};
inline constexpr PortRange kInternalPorts{30, 69};
inline constexpr PortRange kMountMetricsPorts{70, 98};
inline constexpr int kEndpointMetricsOffset = 99;  // of the first extra block

// Claims another block if no port of this range is available.
absl::StatusOr<int> FindExtraPort(const ClusterDir& dir, PortRange range,
                                  const std::function<bool(int port)>& is_available);

// Fills in the ports that the spec needs and lacks. If the server is down, it also replaces an internal
// port that another program has taken. REQUIRES: the cluster's lock.
absl::Status AssignServerPorts(const ClusterDir& dir, servers::SavedServer& server,
                               const servers::RetiredPorts& retired = {});

// Moves servers out of extra blocks that now belong to another cluster, as in a copied directory.
// REQUIRES: the cluster's lock.
absl::Status LeaveLostPortBlocks(const LocalCluster& local);

}  // namespace hexad::launcher
