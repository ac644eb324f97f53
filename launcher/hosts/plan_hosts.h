// Computes the record that `hexad init` writes, from its options and the previous record. No I/O.
//
// A cluster starts with six founders, two per zone: on one host if the zone has one, and otherwise on
// its first two. Later, a host that is missing from the list is replaced by a new one, which takes
// over its node ids. Any other new host gets new nodes, as many as its zone's first host has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/cluster_record.h"

namespace hexad::launcher {

// Each host uses the same ports (docs/guides/deploy.md). Nodes and servers count up from theirs.
inline constexpr int kHostNodePort = 7401;
inline constexpr int kHostMountPort = 7410;
inline constexpr int kHostMetricsOffset = 2000;  // from a gRPC port to its metrics port
inline constexpr size_t kMaxHostedServers = 20;

struct InitRequest {
  std::optional<std::string> hosts = {};  // default: as they are
  std::vector<std::string> serve = {};    // added to the existing ones
  std::vector<std::string> no_serve = {};
  bool insecure = false;
  std::optional<int64_t> repair_after_ms = {};
  std::optional<uint32_t> fill_rate = {};
  std::optional<bool> three_copies = {};
  std::optional<std::string> server_names = {};
  std::optional<std::string> rename = {};  // hosts that keep their disks
  std::optional<std::string> clone_ports = {};
  std::vector<std::string> programs = {};  // ENGINE=DIR
};

struct HostsPlan {
  ClusterRecord record;
  std::vector<std::string> added = {};  // hosts that an existing cluster gains
  std::string replaced = {};            // the host that leaves, if any
  std::string replacement = {};
  std::vector<std::string> old_names = {};  // of renamed hosts
  bool new_authority = false;  // these two: InitDirectory replaced it in an existing cluster
  bool new_password = false;
};

// `before` is null for a new cluster.
absl::StatusOr<HostsPlan> PlanHosts(const InitRequest& request, const ClusterRecord* before);

// Removes a node, and its host if that has no other. REQUIRES: the node exists.
ClusterRecord WithoutHostedNode(ClusterRecord record, const std::string& id);

std::vector<NodeRecord> NodesOn(const ClusterRecord& record, const HostRecord& host);

// Never 0.
uint64_t RandomId();

}  // namespace hexad::launcher
