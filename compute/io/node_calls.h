// The port through which registers and repairs reach the storage nodes. It carries plain structs. A
// process implements it over gRPC (grpc_node_calls.h); the simulator implements it on its own network.
// Code behind this port uses no other clock, thread, log or random device.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/blocking_port.h"
#include "quorum/fill_messages.h"
#include "quorum/node_messages.h"

namespace hexad::compute {

// A prepare, or with a value an accept.
struct BallotAsk {
  std::string key;
  quorum::Ballot ballot;
  std::optional<std::string> value = {};
};

struct RegisterVote {
  bool granted = false;
  quorum::RegisterState state;
  Incarnation disk;                   // that answers
  std::vector<quorum::Voter> voters;  // that this disk knows
  NodeId seat = {};                   // that it votes for; empty: the one with its node's id
};

// The registers whose keys start with `prefix` and lie behind `after`; at most `most` of them.
struct RegistersAsk {
  std::string prefix;
  std::string after;
  uint32_t most = 0;
  bool salvage = false;  // for `hexad recover`: a quarantined disk responds too
};

struct RegisterPage {
  std::map<std::string, quorum::RegisterState> entries;
  bool more = false;  // the next page begins behind the last entry
  Incarnation disk;   // as in RegisterVote
  std::vector<quorum::Voter> voters;
  NodeId seat = {};
  quorum::RegisterFloors floors = {};
};

// Form with `joins`: a fresh disk joins a cluster that exists.
struct JoinCluster {
  ClusterId cluster;
  std::vector<quorum::RosterNode> founders;
};

using DiskOrder =
    std::variant<JoinCluster, quorum::InstallMembership, quorum::RebuildCopies, quorum::DropCopies,
                 quorum::RaiseFloor, quorum::Reform, quorum::DiscardDisk, quorum::ExpireHistory>;

// Thread-safe. Every call ends exactly once, with an error after `timeout` at the latest. `done` may
// run on any thread, also before the call returns, and must not block.
class NodeCalls {
 public:
  template <class Answer>
  using Done = std::function<void(absl::StatusOr<Answer>)>;

  virtual ~NodeCalls() = default;

  virtual ClusterId cluster() const = 0;
  virtual const std::vector<quorum::RosterNode>& founders() const = 0;
  // The nodes that the topology lists now, with their AZs.
  virtual std::map<NodeId, AzId> Nodes() = 0;

  virtual BlockingPort& port() = 0;
  virtual CommitTime WallClock() = 0;
  virtual uint64_t Random() = 0;
  // True once the caller shall give up: its process ends.
  virtual bool stopped() const { return false; }
  // False if the nodes refuse this caller's ballots.
  virtual bool may_propose() const { return true; }

  // With the node's segments.
  virtual void Report(const NodeId& node, Duration timeout, Done<quorum::DiskReport> done) = 0;
  virtual void ReadCopies(const NodeId& node, const quorum::CopiesAsk& ask, Duration timeout,
                          Done<quorum::CopiesPage> done) = 0;
  // Asks a segment what a learner would: its timelines, their indexes and their log.
  virtual void Fill(const NodeId& node, const quorum::FillAsk& ask, Duration timeout,
                    Done<quorum::FillAnswer> done) = 0;
  // These two ask in the name of cluster().
  virtual void Vote(const NodeId& node, const BallotAsk& ask, Duration timeout,
                    Done<RegisterVote> done) = 0;
  virtual void ReadRegisters(const NodeId& node, const RegistersAsk& ask, Duration timeout,
                             Done<RegisterPage> done) = 0;
  virtual void Order(const NodeId& node, const DiskOrder& order, Duration timeout,
                     std::function<void(absl::Status)> done) = 0;
};

}  // namespace hexad::compute
