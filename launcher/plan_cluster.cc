#include "launcher/plan_cluster.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "launcher/replicas/sql_replicas.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "quorum/sets/membership.h"
#include "topology/topology.h"

namespace hexad::launcher {
namespace {

constexpr int kMinAzs = 3;  // of six copies two may lie in one AZ
constexpr int kMaxAzs = 6;

absl::Status CheckCounts(int nodes, int azs) {
  if (nodes < kCopies) {
    return process::WrongUsage({absl::StrCat("--nodes ", nodes, " is too few"),
                                "a write must reach 4 of 6 copies, each on a different node",
                                process::Command({"up", "--nodes", "6"})});
  }
  if (nodes > kMaxLocalNodes) {
    return process::WrongUsage({absl::StrCat("--nodes ", nodes, " is too many for one machine"),
                                absl::StrCat("at most ", kMaxLocalNodes), ""});
  }
  if (azs < kMinAzs || azs > kMaxAzs) {
    return process::WrongUsage(
        {absl::StrCat("--azs ", azs, " is invalid"),
         absl::StrCat("a volume has six copies in three AZs, two in each, so a cluster needs ",
                      kMinAzs, " to ", kMaxAzs, " AZs"),
         process::Command({"up", "--azs", "3"})});
  }
  return absl::OkStatus();
}

// n1 n2 in a, n3 n4 in b, n5 n6 in c: neighbours share an AZ.
ClusterRecord Even(int nodes, int azs) {
  ClusterRecord record;
  for (int i = 0; i < nodes; ++i) {
    const char az = static_cast<char>('a' + i * azs / nodes);
    record.nodes.push_back(
        {.id = absl::StrCat("n", i + 1), .az = std::string(1, az), .address = ""});
  }
  return record;
}

bool IsThisMachine(const std::string& host) {
  return host == "localhost" || host == "[::1]" || absl::StartsWith(host, "127.");
}

// The relay of a test cluster stands for each node at the node's own port.
absl::Status CheckRelayable(const ClusterRecord& record) {
  if (!record.faults) return absl::OkStatus();
  std::set<int> ports;
  for (const NodeRecord& node : record.nodes) {
    if (node.address.empty()) continue;  // ports are chosen later, each once
    const auto address = ParseAddress(node.address);
    if (address && absl::StartsWith(address->host, "127.") && ports.insert(address->port).second) {
      continue;
    }
    return process::WrongUsage(
        {absl::StrCat("node ", node.id, " at ", node.address,
                      " cannot be in a cluster with --faults"),
         "with --faults, each node needs an address 127.x.x.x:PORT with a distinct port",
         "change the topology, or leave --faults out"});
  }
  return absl::OkStatus();
}

absl::StatusOr<ClusterRecord> FromFile(const std::string& file) {
  const auto wrong = [&](const std::string& why) {
    return process::WrongUsage(
        {absl::StrCat("cannot use the topology ", file), why,
         absl::StrCat("for a working example, run ", process::Command({"up"}),
                      " without --topology and see topology.toml in the cluster directory")});
  };
  const auto topology = topology::LoadTopology(file);
  if (!topology.ok()) return wrong(std::string(topology.status().message()));
  if (topology->nodes.size() > kMaxLocalNodes) {
    return wrong(absl::StrCat("more than ", kMaxLocalNodes, " nodes on one machine"));
  }
  ClusterRecord record;
  for (const topology::TopologyNode& node : topology->nodes) {
    const std::string& id = node.id.value();
    if (id == kCompute || id == kBench || id == kRelay) {
      return wrong(absl::StrCat("a node cannot be called ", node.id.value(),
                                ": another process has that name"));
    }
    const auto address = ParseAddress(node.address);
    if (!address || !IsThisMachine(address->host)) {
      return wrong(absl::StrCat("node ", node.id.value(), " is at ", node.address,
                                ", and processes are started on this machine only"));
    }
    record.nodes.push_back({.id = node.id.value(), .az = node.az.value(), .address = node.address});
  }
  return record;
}

}  // namespace

absl::Status CheckVolumeName(const std::string& name) {
  absl::Status named = quorum::CheckVolumeName(name);
  if (named.ok()) return named;
  return process::WrongUsage(
      {absl::StrCat("a volume cannot be called '", name, "'"), std::string(named.message()), ""});
}

absl::StatusOr<std::vector<ComputeRecord>> PlanStandbys(const ClusterRecord& record, int count) {
  const std::vector<std::string> azs = record.Azs();
  const int most = std::min(static_cast<int>(std::min<size_t>(azs.size(), kMaxAzs)) - 1,
                            (kMaxLocalNodes - static_cast<int>(record.nodes.size())) / 2);
  if (count < 0 || count > most) {
    return process::WrongUsage(
        {absl::StrCat("--standbys ", count, " is invalid"),
         absl::StrCat("each compute needs an AZ and ports of its own: this cluster "
                      "has room for 0 to ",
                      most, " standbys"),
         process::Command({"up", "--standbys", absl::StrCat(most)})});
  }
  std::vector<ComputeRecord> standbys = record.standbys;
  standbys.resize(std::min(standbys.size(), static_cast<size_t>(count)));
  const auto at = [](int port) { return absl::StrCat("127.0.0.1:", port); };
  const int block = record.port_block;
  for (int i = static_cast<int>(standbys.size()); i < count; ++i) {
    const std::string id = absl::StrCat("standby-", i + 1);
    if (record.FindNode(id) != nullptr) {
      return process::WrongUsage({absl::StrCat("a standby cannot be called ", id),
                                  "a node of this cluster has that name", ""});
    }
    standbys.push_back({id, azs[i + 1], at(StandbyPort(block, i)), at(StandbyMetricsPort(block, i)),
                        at(StandbySqlPort(block, i))});
  }
  return standbys;
}

absl::StatusOr<ClusterRecord> PlanCluster(const ClusterRequest& request) {
  ClusterRecord record;
  record.volume = request.volume.value_or("main");
  RETURN_IF_ERROR(CheckVolumeName(record.volume));
  if (request.topology_file) {
    if (request.nodes || request.azs) {
      return process::WrongUsage(
          {"--topology cannot be combined with --nodes or --azs", "", "omit --nodes and --azs"});
    }
    ASSIGN_OR_RETURN(auto from_file, FromFile(*request.topology_file));
    record.nodes = std::move(from_file.nodes);
  } else {
    const int nodes = request.nodes.value_or(kDefaultNodes);
    const int azs = request.azs.value_or(kDefaultAzs);
    RETURN_IF_ERROR(CheckCounts(nodes, azs));
    record.nodes = Even(nodes, azs).nodes;
  }
  if (const absl::Status placed = topology::CheckPlacement(record.Topology(), kCopies);
      !placed.ok()) {
    return process::WrongUsage({"six copies of a volume do not fit on these nodes",
                                std::string(placed.message()),
                                "use at least two nodes in each of three AZs"});
  }
  // They are added once the cluster has its ports.
  if (const auto fit = PlanStandbys(record, request.standbys.value_or(0)); !fit.ok()) {
    return fit.status();
  }
  if (const auto fit = WithSqlReplicas(record, request.replicas.value_or(0)); !fit.ok()) {
    return fit.status();
  }
  record.faults = request.faults;
  record.direct_log = request.direct_log.value_or(true);
  RETURN_IF_ERROR(CheckRelayable(record));
  return record;
}

absl::Status CheckSameCluster(const ClusterRequest& request, const ClusterRecord& record) {
  const auto differs = [](const std::string& what) {
    return process::WrongUsage({what, "this setting is fixed when the cluster is created",
                                "leave the option out, or use another directory: --dir DIR"});
  };
  const int nodes = static_cast<int>(record.nodes.size());
  const int azs = static_cast<int>(record.Azs().size());
  // The command that made the cluster still starts it after nodes were added.
  const ClusterRecord founders = record.Founders();
  if (request.nodes && *request.nodes != nodes && *request.nodes != std::ssize(founders.nodes)) {
    const char* change = *request.nodes > nodes ? "add" : "drain";
    return process::WrongUsage(
        {absl::StrCat("this cluster has ", nodes, " nodes, not ", *request.nodes),
         "--nodes applies only to a new cluster",
         absl::StrCat("hexad node ", change, " --help, or use another directory: --dir DIR")});
  }
  if (request.azs && *request.azs != azs) {
    return differs(absl::StrCat("this cluster has ", azs, " AZs, not ", *request.azs));
  }
  if (request.volume && *request.volume != record.volume) {
    return differs(absl::StrCat("this cluster's compute opens volume ", record.volume, ", not ",
                                *request.volume));
  }
  if (request.faults) {
    ClusterRecord relayed = record;
    relayed.faults = true;
    RETURN_IF_ERROR(CheckRelayable(relayed));
  }
  if (!request.topology_file) return absl::OkStatus();
  if (const auto listed = topology::LoadTopology(*request.topology_file);
      listed.ok() && record.forming == Forming::kFormed) {
    ClusterRecord remaining = record;
    std::erase_if(remaining.nodes, [](const NodeRecord& node) { return node.added != 0; });
    RETURN_IF_ERROR(CheckKeepsMembers(*listed, *request.topology_file, remaining));
  }
  ASSIGN_OR_RETURN(auto wanted, PlanCluster(request));
  if (wanted.Topology() != record.Topology() && wanted.Topology() != founders.Topology()) {
    return differs("this cluster's nodes differ from those in " + *request.topology_file);
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
