// Registers hold names, memberships and orders. Ballots over the six seats that rendezvous hashing
// of the key picks decide them (docs/internals/protocol.md, "Names"; quorum/sets/register.h). Any three answers
// find what a write quorum has accepted.
//
// Seats move between nodes (docs/internals/repair.md, "Registers"), and the client remembers no holders. It asks
// every node of the cluster file: a disk without a seat refuses, the others name theirs, and the
// responses of a superseded disk are discarded.
//
// Blocking; thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/node_calls.h"
#include "compute/repair/core/register_compaction.h"
#include "quorum/sets/register.h"

namespace hexad::compute {

class RegisterClient {
 public:
  explicit RegisterClient(std::shared_ptr<NodeCalls> calls) : calls_(std::move(calls)) {}

  // Proposes `change` until it is decided; outrun attempts are repeated after a random pause.
  // `change` may be given its own value (an attempt that was decided although its answer was lost).
  // The value that is registered, or the change's own status, or UNAVAILABLE without a write quorum
  // by then.
  absl::StatusOr<std::string> Change(const std::string& key, Duration timeout,
                                     const quorum::RegisterProposer::Change& change);
  // A ballot that keeps the value. Afterwards every read finds that value or a later one.
  absl::StatusOr<std::string> Decide(const std::string& key, Duration timeout);
  // A value that no ballot can discard, or "" if nothing is registered. UNAVAILABLE without a read
  // quorum. ABORTED if no read quorum shows the newest value and no ballot is possible. Two read
  // quorums need not intersect, so only a change that has returned is seen by every later read.
  absl::StatusOr<std::string> Read(const std::string& key, Duration timeout);
  // Like Read, but returns that newest value instead of ABORTED. It may be from an unfinished
  // change, so the caller must not delete data or acknowledge a write because of it.
  absl::StatusOr<std::string> Peek(const std::string& key, Duration timeout);
  // Every register whose key starts with `prefix` and whose value is not empty. UNAVAILABLE if so
  // many voters are unreachable that a register could be missed. It waits only for a write quorum,
  // and may show a value that is not decided yet.
  absl::StatusOr<std::map<std::string, std::string>> ReadAll(const std::string& prefix,
                                                             Duration timeout);

  // The registers with this prefix at the nodes `from`.
  struct Listing {
    ListedRegisters registers;
    quorum::RegisterFloors floors;        // the highest; `registers` has them applied
    std::map<NodeId, uint32_t> promised;  // the floor of each seat in `seats`
    // The nodes that told all of theirs with a disk that votes, and the voters that each knew first.
    std::map<NodeId, std::vector<quorum::Voter>> told;
    std::map<NodeId, NodeId> seats;     // of those nodes
    std::vector<quorum::Voter> voters;  // merged from all responses
  };
  Listing List(const std::vector<NodeId>& from, const std::string& prefix, Duration timeout);

 private:
  struct Newest {
    std::string value;
    bool may_be_discarded = false;
  };
  absl::StatusOr<Newest> FindNewest(const std::string& key, Duration timeout);

  std::shared_ptr<NodeCalls> calls_;
};

}  // namespace hexad::compute
