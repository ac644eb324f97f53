// Registers hold names, memberships and orders. Ballots over the six founders that rendezvous hashing
// of the key picks decide them (docs/protocol.md, "Names"; quorum/sets/register.h). Any three answers
// find what a write quorum has accepted. A fresh disk refuses, and the answers of a superseded disk
// are discarded (docs/repair.md, "Registers").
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
  // "" if nothing is registered. UNAVAILABLE without three answers.
  absl::StatusOr<std::string> Read(const std::string& key, Duration timeout);
  // Every register whose key starts with `prefix` and whose value is not empty. UNAVAILABLE if so
  // many founders are silent that a register could be missed.
  absl::StatusOr<std::map<std::string, std::string>> ReadAll(const std::string& prefix,
                                                             Duration timeout);

  // The newest accepted state of each register with this prefix at the nodes `from`.
  struct Listing {
    std::map<std::string, quorum::RegisterState> registers;
    // The nodes that told all of theirs with a disk that votes, and the voters that each knew first.
    std::map<NodeId, std::vector<quorum::Voter>> told;
  };
  Listing List(std::vector<NodeId> from, const std::string& prefix, Duration timeout);

 private:
  absl::StatusOr<std::vector<NodeId>> Place(const std::string& key) const;
  // One round of a ballot. Hands the votes that count to the proposer.
  void Round(const std::vector<NodeId>& acceptors, const BallotAsk& ask,
             quorum::RegisterProposer& proposer);

  std::shared_ptr<NodeCalls> calls_;
};

}  // namespace hexad::compute
