// What a run with repairs has beyond the others: deciders, a person, and the faults that concern
// them. Disks are lost here without end, but only as fast as they are replaced.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/fault.h"
#include "tests/sim/heal/sim_catalog.h"
#include "tests/sim/sim_decider.h"

namespace hexad::sim {

class World;

class SimRepairs {
 public:
  static constexpr size_t kMachines = 5;  // two deciders, the catalog, the inspector and the person
  using Undo = std::function<void()>;

  // Its machines are the network's last endpoints.
  SimRepairs(World& world, std::vector<quorum::RosterNode> founders, const Fabric::Tell& tell);

  // What ends the fault; nullptr: it could not be done now. REQUIRES: IsOfRepairs(fault.kind), or a wipe.
  Undo Begin(const Fault& fault);
  // A step of a change takes milliseconds, and faults at random instants would seldom hit one. True:
  // `fall` gets the fault when a decider tells the next membership, perhaps with the joining node as
  // its target. False: it is to fall now.
  bool Aim(const Fault& fault, std::function<void(const Fault&)> fall);
  // May this node's disk be harmed or lost now, with every quorum left?
  bool MayHurt(NodeIndex node);
  // Then a read quorum proves nothing, so a snapshot may be stale (docs/internals/repair.md).
  bool HasUndetectedRollback() const;
  // The nodes whose disks are harmed, or whose lost disks may not be replaced yet.
  std::set<NodeIndex> Hurt();

  // It runs until the end.
  void AddSecondRepairer();
  // The person takes all orders back, and gives a new disk to each node that cannot start.
  void Settle();
  // What an operator does about damage that no rebuild removes.
  void WipeIfNoSpare(NodeIndex node);
  // What a node's process does when its quarantined disk is discarded.
  void Discard(NodeIndex disk);
  // Empty if there is nothing left to repair.
  std::string WhatIsLeft() const;
  SimDecider& person() { return *processes_.back(); }
  SimDecider& repairer() { return *processes_.front(); }
  SimDecider& inspector() { return *processes_[3]; }  // the client of ToleranceCheck
  SimCatalog& catalog() { return *catalog_; }

 private:
  enum class Disk : uint8_t { kNew, kLast };

  void OnTold(const quorum::Membership& membership);
  Undo Swap(NodeIndex node, Disk disk);
  void WipeInTurn(NodeIndex node, const std::shared_ptr<bool>& goes_on);
  bool IsQuarantined(NodeIndex node) const;
  bool HasSpare(NodeIndex node) const;
  void Destroy(NodeIndex node);
  Undo Replace(const Fault& fault);
  Undo StopDecider(const Fault& fault);

  World& world_;
  const std::vector<quorum::RosterNode> founders_;
  std::unique_ptr<SimCatalog> catalog_;  // outlives the process that runs its errands
  std::vector<std::unique_ptr<SimDecider>> processes_;
  std::set<NodeIndex> destroyed_;
  std::set<NodeIndex> swapped_;  // since everything was whole
  std::set<std::pair<PgId, MembershipEpoch>> told_;
  std::deque<std::pair<Fault, std::function<void(const Fault&)>>> aimed_;
  int second_wanted_ = 0;  // faults that keep the second decider running
  bool settled_ = false;
};

}  // namespace hexad::sim
