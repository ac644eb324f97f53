#include "launcher/cluster_record.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "process/messages/explain.h"
#include "topology/address.h"

namespace hexad::launcher {
namespace {

// Loopback, whole, is 127.0.0.0/8: addresses of it cost nothing and need no setting up.
constexpr const char* kRelayNetwork = "127.7.0.";
constexpr int kFirstAddedHost = 100;  // in that network; adding a node moves no other process
constexpr int kFirstStandbyHost = 90;
constexpr const char* kServerNetwork = "127.7.2.";
constexpr const char* kReplicaNetwork = "127.7.3.";
constexpr int kHostComputePort = 7400;
constexpr const char* kHostComputeMetrics = "127.0.0.1:9400";

}  // namespace

servers::ClonePolicy Deployment::Clones() const {
  servers::ClonePolicy policy{.ports = clone_ports, .programs = programs};
  for (const HostedServer& server : servers)
    policy.origins.push_back({server.volume, server.engine});
  return policy;
}

std::optional<process::Pod> Deployment::FirstPod() const {
  return hosts.empty() ? std::nullopt : process::PodOf(hosts.front().name);
}

std::string HostRecord::Address(int port) const {
  const bool ipv6 = name.find(':') != std::string::npos;
  return ipv6 ? absl::StrCat("[", name, "]:", port) : absl::StrCat(name, ":", port);
}

ComputeRecord HostRecord::Compute() const {
  return {absl::StrCat(kCompute, number), az, Address(kHostComputePort), kHostComputeMetrics};
}

const HostRecord* ClusterRecord::HostOf(const std::string& process) const {
  const NodeRecord* node = FindNode(process);
  const auto address = topology::ParseAddress(node == nullptr ? "" : node->address);
  for (const HostRecord& host : deployment.hosts) {
    if (address ? address->BareHost() == host.name : host.Compute().id == process) return &host;
  }
  return nullptr;
}

const NodeRecord* ClusterRecord::FindNode(const std::string& id) const {
  const auto found = std::ranges::find(nodes, id, &NodeRecord::id);
  return found == nodes.end() ? nullptr : &*found;
}

std::vector<ComputeRecord> ClusterRecord::Computes() const {
  if (on_hosts()) {
    std::vector<ComputeRecord> computes;
    computes.reserve(deployment.hosts.size());
    for (const HostRecord& host : deployment.hosts) computes.push_back(host.Compute());
    return computes;
  }
  std::vector<ComputeRecord> computes = {{kCompute, standbys.empty() ? "" : nodes.front().az,
                                          compute_address, compute_metrics, compute_sql}};
  computes.insert(computes.end(), standbys.begin(), standbys.end());
  return computes;
}

std::optional<ComputeRecord> ClusterRecord::FindCompute(const std::string& id) const {
  for (const ComputeRecord& compute : Computes()) {
    if (compute.id == id) return compute;
  }
  return std::nullopt;
}

const ComputeRecord* ClusterRecord::FindReplica(const std::string& id) const {
  const auto found = std::ranges::find(replicas, id, &ComputeRecord::id);
  return found == replicas.end() ? nullptr : &*found;
}

std::vector<std::string> ClusterRecord::Azs() const {
  std::vector<std::string> azs;
  for (const NodeRecord& node : nodes) {
    if (std::ranges::find(azs, node.az) == azs.end()) azs.push_back(node.az);
  }
  return azs;
}

ClusterRecord ClusterRecord::Founders() const {
  ClusterRecord first = *this;
  if (!founders.empty()) first.nodes = founders;
  std::erase_if(first.nodes, [](const NodeRecord& node) { return node.added != 0; });
  return first;
}

std::vector<quorum::RosterNode> ClusterRecord::Roster() const {
  if (!roster.empty()) return roster;
  const ClusterRecord first = Founders();
  std::vector<quorum::RosterNode> seats;
  seats.reserve(first.nodes.size());
  for (const NodeRecord& node : first.nodes) {
    seats.push_back({NodeId(node.id), AzId(node.az), Incarnation(node.incarnation)});
  }
  return seats;
}

topology::Topology ClusterRecord::Topology() const {
  topology::Topology topology;
  for (const NodeRecord& node : nodes) {
    topology.nodes.push_back({NodeId(node.id), AzId(node.az), node.address});
  }
  return topology;
}

topology::Topology ClusterRecord::TopologyOf(const std::string& process) const {
  topology::Topology topology = Topology();
  if (!faults) return topology;
  for (topology::TopologyNode& node : topology.nodes) {
    if (node.id.value() != process) node.address = RelayAddress(process, node.address);
  }
  return topology;
}

std::string ClusterRecord::RelayAddress(const std::string& process,
                                        const std::string& address) const {
  ClusterRecord first = Founders();
  first.standbys.clear();
  first.replicas.clear();
  const std::vector<std::string> processes = AllProcesses(first);
  // A mount has the links of the bench, which is last: there are mounts of any name.
  auto index =
      std::min(std::ranges::find(processes, process), processes.end() - 1) - processes.begin();
  if (const NodeRecord* own = FindNode(process); own != nullptr && own->added != 0) {
    index = kFirstAddedHost + own->added;
  }
  if (const auto own = std::ranges::find(standbys, process, &ComputeRecord::id);
      own != standbys.end()) {
    index = kFirstStandbyHost + (own - standbys.begin());
  }
  // HOST:PORT was checked when the cluster was planned.
  const int port = ParseAddress(address).value_or(HostPort()).port;
  if (const ComputeRecord* own = FindReplica(process)) {
    return absl::StrCat(kReplicaNetwork, own - replicas.data() + 1, ":", port);
  }
  const std::vector<ComputeRecord> computes = Computes();
  for (size_t i = 0; i < computes.size(); ++i) {
    if (!standbys.empty() && process == ServersIn(computes[i].az)) {
      return absl::StrCat(kServerNetwork, i + 1, ":", port);
    }
  }
  return absl::StrCat(kRelayNetwork, index + 1, ":", port);
}

absl::Status CheckKeepsMembers(const topology::Topology& topology, const std::string& file,
                               const ClusterRecord& record) {
  for (const NodeRecord& node : record.nodes) {
    const topology::TopologyNode* listed = topology.Find(NodeId(node.id));
    if (listed != nullptr && listed->az.value() == node.az) continue;
    return process::Refused(
        {absl::StrCat(file, " contradicts the cluster's segments"),
         listed == nullptr
             ? absl::StrCat("it lacks ", node.id, ", a member in AZ ", node.az)
             : absl::StrCat("it has ", node.id, " in AZ ", listed->az.value(),
                            ", and the segments were placed with ", node.id, " in AZ ", node.az),
         absl::StrCat("undo the edit; to add or remove nodes, see: ",
                      process::Command({"node", "--help"}))});
  }
  return absl::OkStatus();
}

std::vector<std::string> AllProcesses(const ClusterRecord& record) {
  std::vector<std::string> names;
  names.reserve(record.nodes.size() + record.standbys.size() + record.replicas.size() + 2);
  for (const NodeRecord& node : record.nodes) names.push_back(node.id);
  for (const ComputeRecord& compute : record.Computes()) names.push_back(compute.id);
  for (const ComputeRecord& replica : record.replicas) names.push_back(replica.id);
  names.push_back(kBench);
  return names;
}

std::vector<std::string> VolumesToOpen(const ClusterRecord& record) {
  std::vector<std::string> volumes = {record.volume};
  volumes.insert(volumes.end(), record.clones.begin(), record.clones.end());
  return volumes;
}

}  // namespace hexad::launcher
