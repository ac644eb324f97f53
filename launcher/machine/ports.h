// TCP ports of a local cluster: free on 127.0.0.1 when they are chosen, and kept, so that clients
// find the cluster again, until somebody else has taken one (taken_ports.h).
//
// A cluster owns a block of 100 ports (7000, 7100, ...). Blocks are claimed in a small folder under
// /tmp, per user, so that two clusters never choose the same ports even while one of them is down.
// All blocks lie below the kernel's ephemeral range: no outgoing connection can sit on a port of
// ours.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "process/machine/listening_ports.h"
#include "topology/address.h"

namespace hexad::launcher {

inline constexpr int kFirstBlock = 7000;
inline constexpr int kLastBlock = 32600;
inline constexpr int kPortsPerBlock = 100;
inline constexpr int kMaxLocalNodes = 40;

// Where each process of a cluster listens, within its block.
constexpr int NodePort(int block, int index) { return block + 1 + index; }  // index from 0
constexpr int NodeMetricsPort(int block, int index) { return block + 41 + index; }
constexpr int ComputePort(int block) { return block + 90; }
constexpr int ComputeMetricsPort(int block) { return block + 91; }
constexpr int ComputeSqlPort(int block) { return block + 93; }
constexpr int BenchMetricsPort(int block) { return block + 92; }
inline constexpr int kServerPortsInBlock = 9;  // further database servers use extra blocks
constexpr int ServerPort(int block, int index) { return block + 81 + index; }
inline constexpr int kConsolePorts = 6;  // of consoles that are open at the same time
constexpr int ConsolePort(int block, int index) { return block + 94 + index; }
// Each standby takes the ports of two nodes, from the last node's down.
constexpr int StandbyPort(int block, int index) {
  return NodePort(block, kMaxLocalNodes - 1 - 2 * index);
}
constexpr int StandbySqlPort(int block, int index) { return StandbyPort(block, index) - 1; }
constexpr int StandbyMetricsPort(int block, int index) {
  return NodeMetricsPort(block, kMaxLocalNodes - 1 - 2 * index);
}
// Each replica takes the ports of one node, from this index down.
inline constexpr int kLastReplicaSlot = kMaxLocalNodes - 11;
constexpr int SqlReaderPort(int block) { return NodeMetricsPort(block, kMaxLocalNodes - 2); }
constexpr bool IsInBlock(int port, int block) {
  return port >= block && port < block + kPortsPerBlock;
}
static_assert(NodeMetricsPort(0, kMaxLocalNodes - 1) < ServerPort(0, 0));
static_assert(ServerPort(0, kServerPortsInBlock - 1) < ComputePort(0));

// Claims the lowest free block for the cluster in `folder` (absolute). RESOURCE_EXHAUSTED if none
// is.
absl::StatusOr<int> ClaimPortBlock(const std::string& folder);
// Claims `block` for this folder, whose cluster has its ports there already: it may be new to this
// machine, moved, or a copy. False if the block belongs to another cluster that still exists.
bool KeepPortBlock(int block, const std::string& folder);
// Gives the block back, if it is this folder's.
void ReleasePortBlock(int block, const std::string& folder);

// Extra blocks are claimed from the highest down, and listed in the cluster's file port-blocks.
absl::StatusOr<int> ClaimExtraPortBlock(const std::string& folder);
std::vector<int> ExtraPortBlocks(const std::string& folder);
// Renews their claims. Returns those that belong to another cluster, and removes them from the list.
absl::StatusOr<std::vector<int>> KeepExtraPortBlocks(const std::string& folder);

using process::PortIsFree;
using process::WhoListensOn;
using topology::HostPort;
using topology::ParseAddress;

}  // namespace hexad::launcher
