// Every membership that was ever told of each PG, and the one that each disk has installed, from
// events alone. It has its own quorum rules: the dumb twin of quorum/sets/membership.h.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "quorum/sets/membership.h"
#include "tests/sim/event.h"

namespace hexad::sim {

// Disks by their number: bit i is disk i.
using NodeBits = uint64_t;
constexpr NodeBits Bit(NodeIndex node) { return NodeBits{1} << node; }
constexpr bool Has(NodeBits nodes, NodeIndex node) { return (nodes & Bit(node)) != 0; }
// The simulated cluster's names: node 0 is "n1".
NodeId NameOfNode(NodeIndex node);
NodeIndex DiskOf(const quorum::Member& member);
// The disks of these members.
NodeBits DisksOf(const quorum::Membership& pg, quorum::MemberSet members);

// The sets of six that count: one for each choice from the pairs in which both disks count.
std::vector<NodeBits> SetsOf(const quorum::Membership& pg);
bool CanWrite(const quorum::Membership& pg, NodeBits disks);
bool CanRead(const quorum::Membership& pg, NodeBits disks);

// The disks that have stored or said something, each with the membership epoch that it had then.
class Witnesses {
 public:
  void Add(NodeIndex node, MembershipEpoch under);
  NodeBits all() const { return all_; }
  // The disks that did so under this epoch or an earlier one.
  NodeBits UpTo(MembershipEpoch epoch) const;

 private:
  NodeBits all_ = 0;
  absl::InlinedVector<std::pair<MembershipEpoch, NodeBits>, 1> by_epoch_;
};

class MembershipModel {
 public:
  using OfPg = std::map<MembershipEpoch, quorum::Membership>;

  void See(const Event& event);

  const std::map<PgId, OfPg>& all() const { return memberships_; }
  // nullptr from these two: nobody has told of it.
  const quorum::Membership* At(PgId pg, MembershipEpoch epoch) const;
  // The newest membership that a write quorum has reached, by its own rule; else the first one.
  const quorum::Membership* InForce(PgId pg) const;
  // The highest epoch that the disk has kept durably; 0 if it has kept none.
  MembershipEpoch InstalledAt(NodeIndex node, PgId pg) const;
  bool Fills(NodeIndex node, PgId pg) const { return filling_.contains({node, pg}); }
  // A witness counts for a membership unless it had a later one by then: whoever has left an epoch
  // may have told a joining disk its target already.
  bool IsWriteQuorum(PgId pg, const Witnesses& witnesses) const;
  // Two memberships were told under one epoch; empty as long as that did not happen.
  const std::string& contradiction() const { return contradiction_; }

 private:
  void Learn(const quorum::Membership& membership);
  void OnMeta(NodeIndex node, std::string_view key, std::string_view value);

  std::map<PgId, OfPg> memberships_;
  std::map<std::pair<NodeIndex, PgId>, MembershipEpoch> installed_;
  std::set<std::pair<NodeIndex, PgId>> filling_;
  std::string contradiction_;
};

}  // namespace hexad::sim
