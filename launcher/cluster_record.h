// The contents of cluster.json: the nodes, ports and settings of a local cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/cluster_spec.h"
#include "control/processes.h"
#include "process/cache_settings.h"
#include "process/messages/host_commands.h"
#include "quorum/sets/membership.h"
#include "servers/settings/clone_policy.h"
#include "topology/topology.h"

namespace hexad::launcher {

using control::ComputeRecord;
using control::kBench;
using control::kCompute;
using control::ProcessNames;

struct NodeRecord {
  std::string id;
  std::string az;
  std::string address = {};  // HOST:PORT of its gRPC services
  std::string metrics = {};  // HOST:PORT of its Prometheus endpoint
  uint64_t incarnation =
      0;  // of the disk that formed the cluster; the node may have another by now
  // 0: a founder. Else `hexad node add` gave it this number, from 1.
  int added = 0;
};

// A database server as earlier releases stored it, until servers/server_specs.h migrates it.
struct LegacyServer {
  std::string volume;
  std::string engine;                     // postgres, mariadb, redis
  std::string address;                    // HOST:PORT
  std::vector<std::string> options = {};  // the user's, for the server
  bool retired = false;                   // the user stopped it: `hexad up` leaves it down
};

// A machine of a cluster made by `hexad init`. It runs a compute and the nodes whose address names it.
struct HostRecord {
  std::string name;  // a DNS name or an IP address; IPv6 without brackets
  std::string az;
  int number = 0;  // from 1; names its compute, and passes to the host that replaces it
  std::string renamed_from = {};

  std::string Address(int port) const;
  ComputeRecord Compute() const;
};

// A database server that `hexad init --serve` asked for. Every host is a candidate for it.
struct HostedServer {
  std::string volume;
  std::string engine;
  int port = 0;
  int mount_port = 0;  // of its mount's gRPC service
};

// DynamoDB on hosts. Each compute listens if there is a volume.
struct HostedTables {
  int port = 8000;
  std::vector<std::string> volumes = {};  // that `hexad up` creates
};

// Who else reaches a local cluster's DynamoDB, by `hexad dynamodb --listen`.
struct TablesListener {
  std::string address = {};  // HOST:PORT; empty: none
  bool is_loopback = true;   // otherwise the cluster does not check the clients' users
  bool has_keys = false;     // at every address

  bool operator==(const TablesListener&) const = default;
};

// What `hexad init` decided. A local cluster has no hosts.
struct Deployment {
  std::vector<HostRecord> hosts;
  std::vector<HostedServer> servers;
  std::vector<std::string> server_names = {};  // in the servers' certificate, besides the hosts
  bool insecure = false;                       // no certificates between Hexad's processes
  uint64_t id = 0;  // in every bundle, so that a host recognizes another cluster's
  int serial = 0;   // of the newest bundles
  std::vector<uint64_t> lineage =
      {};  // a random id for each of the latest serials, the newest last
  servers::PortRange clone_ports = {};
  std::vector<servers::EnginePrograms> programs = {};
  HostedTables dynamodb = {};
  int highest_removed_node = 0;  // 7 for n7

  servers::ClonePolicy Clones() const;
  std::optional<process::Pod> FirstPod() const;  // if the Helm chart runs it
};

// Forming gives every fresh node the cluster's id and roster, once. kForming is written before the
// first node is told: an interrupted forming is completed with the same id.
enum class Forming { kFresh, kForming, kFormed };

struct ListenerRecord {
  std::string process;
  std::string address;
};

struct ClusterRecord {
  int format = 0;  // of the file that it was read from; 0: of none
  int port_block = 0;
  std::vector<NodeRecord> nodes;
  std::string compute_address;
  std::string compute_metrics;
  std::string compute_sql;  // of PostgreSQL's protocol
  std::string bench_metrics;
  std::string volume;               // what the compute opens,
  std::vector<std::string> clones;  // and the clones that hexad clone made, as long as they exist
  Forming forming = Forming::kFresh;
  uint64_t cluster = 0;     // 0 while kFresh
  bool faults = false;      // a test cluster: its links and disks can be hurt (faults.h)
  bool direct_log = false;  // of its nodes
  std::vector<LegacyServer> legacy_servers;
  std::vector<ComputeRecord> standbys;  // the computes beyond the first
  int64_t repair_after_ms = 0;  // a node that is silent for so long is replaced; 0: the default
  uint32_t fill_rate = 0;       // MB/s that a node copies at most; 0: the default
  process::CacheSettings cache = {};            // of computes and mounts
  std::vector<NodeRecord> founders = {};        // all of them, once one was removed from `nodes`
  std::vector<quorum::RosterNode> roster = {};  // if `hexad recover` has chosen one
  Deployment deployment = {};
  std::vector<ComputeRecord> replicas = {};  // of the SQL endpoint; they have no gRPC address
  std::string reader_sql = {};               // leads to them; empty without any

  bool three_copies = false;  // new volumes get a quorum of 2 of 3, unless they name one
  // Of the endpoint, which clients use, and of each compute and replica, from the first `hexad dynamodb`.
  std::vector<ListenerRecord> dynamodb = {};
  TablesListener dynamodb_listener = {};

  // systemd runs the processes on other machines, and this is the administrator's directory.
  bool on_hosts() const { return !deployment.hosts.empty(); }
  const HostRecord* HostOf(const std::string& process) const;  // of a node or compute, or nullptr
  const NodeRecord* FindNode(const std::string& id) const;
  std::vector<ComputeRecord> Computes() const;  // "compute", then the standbys; or one per host
  std::optional<ComputeRecord> FindCompute(const std::string& id) const;
  const ComputeRecord* FindReplica(const std::string& id) const;
  std::vector<std::string> Azs() const;            // each once, in the order of the nodes
  ClusterRecord Founders() const;                  // with the nodes that it was created with
  std::vector<quorum::RosterNode> Roster() const;  // the seats; their holders may differ
  topology::Topology Topology() const;
  // The nodes as one process reaches them: through the relay in a test cluster.
  topology::Topology TopologyOf(const std::string& process) const;
  // Where the relay accepts the connections of `process` to `address`.
  std::string RelayAddress(const std::string& process, const std::string& address) const;
};

using control::ServersIn;

// Refuses `topology` (read from `file`) if it lacks a node of the record, or has one in another AZ.
absl::Status CheckKeepsMembers(const topology::Topology& topology, const std::string& file,
                               const ClusterRecord& record);

// Every process that this folder may remember: nodes, computes, replicas and bench. Mounts come and go besides.
std::vector<std::string> AllProcesses(const ClusterRecord& record);

// The volumes that the compute of this folder is started with.
std::vector<std::string> VolumesToOpen(const ClusterRecord& record);

}  // namespace hexad::launcher
