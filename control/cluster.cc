#include "control/cluster.h"

#include "compute/io/node_calls.h"
#include "control/admin_client.h"
#include "process/status_macros.h"

namespace hexad::control {

absl::StatusOr<Cluster> Cluster::Open(const std::string& cluster_file, Progress progress,
                                      const std::string& tls_dir) {
  ASSIGN_OR_RETURN(auto listed, topology::LoadTopology(cluster_file));
  ClusterSpec found;
  found.source = cluster_file;
  found.topology = std::move(listed);
  found.topology.tls_dir = tls_dir;
  ASSIGN_OR_RETURN(const auto nodes, Connections(found).ConnectNodes());
  found.formed = true;
  found.id = nodes->cluster();
  found.roster = nodes->founders();
  const Connections connections(std::move(found));
  return Cluster(connections, std::make_shared<AdminClient>(connections), std::move(progress));
}

ProcessState Cluster::WriterState() const { return StateOf(client_->Writer().id); }

}  // namespace hexad::control
