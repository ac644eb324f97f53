// Every disk that a run has had, by number (event.h), as checkers see the world: a disk that was
// taken out of its node is like one whose node does not run.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/fabric.h"

namespace hexad::sim {

class SimDisks : public WorldView {
 public:
  explicit SimDisks(Fabric& fabric);

  // Notes harm, clones and fills, and passes the event on: between FillBegan and FillEnded if it
  // begins or ends a fill.
  void Tell(const Event& event, const Fabric::Tell& show);

  // These two REQUIRE that the node is stopped. The first: that there are fewer than kMostDisks.
  void InsertNew(NodeIndex node);
  // The disk that the node had before this one. REQUIRES: HadAnother(node).
  void InsertLast(NodeIndex node);
  bool HadAnother(NodeIndex node) const { return before_.contains(node); }

  // The newest membership of each PG that the disks in the nodes keep.
  std::map<PgId, quorum::Membership> NewestMemberships() const;
  // What a repair has left to do; empty if every PG of the volume and its clones has six whole
  // members and no change, and every seat has a vote.
  std::string WhatIsNotWhole(const std::vector<quorum::RosterNode>& founders) const;
  // The nodes that hold a seat, or are being admitted to one, and do not vote for it.
  std::set<NodeIndex> HoldersWithoutVote(const std::vector<quorum::RosterNode>& founders) const;

  Instant now() const override { return fabric_.scheduler().now(); }
  size_t nodes() const override { return node_of_.size(); }
  const NodeId& node_id(NodeIndex disk) const override { return NodeOf(disk).options().node; }
  const storage_node::NodeCore* core(NodeIndex disk) const override {
    return IsIn(disk) ? NodeOf(disk).core() : nullptr;
  }
  const storage_node::MemorySegmentStore& disk(NodeIndex disk) const override;
  std::unique_ptr<storage_node::SegmentStore> after_power_cut(NodeIndex number) const override {
    return disk(number).AfterPowerCut();
  }
  bool harmed(NodeIndex disk) const override { return harmed_.contains(disk); }
  bool restored(NodeIndex disk) const { return restored_.contains(disk); }

 private:
  // What the disks in the nodes keep.
  struct Kept {
    std::map<PgId, quorum::Membership> newest;
    std::map<std::pair<NodeIndex, PgId>, MembershipEpoch> installed;
    std::set<PgId> in_use;  // by the volume, or by a clone that lives
    std::map<NodeId, storage_node::NodeIdentity> identities;
  };
  // What an event says about the fills of one disk.
  struct FillNews {
    NodeIndex disk = 0;
    std::set<PgId> began;
    std::set<PgId> ended;
  };

  SimNode& NodeOf(NodeIndex disk) const { return fabric_.node(node_of_[disk]); }
  bool IsIn(NodeIndex disk) const { return NodeOf(disk).disk_number() == disk; }
  void Insert(NodeIndex node, NodeIndex disk);
  Kept Read() const;
  std::string WhatLacks(const quorum::Membership& pg, const Kept& kept) const;
  FillNews NewsOf(const BatchPersisted& persisted);
  FillNews NewsOf(const NodeStarted& started);
  void NoteRecord(std::string_view key, std::string_view value, FillNews& news);
  bool IsMember(NodeIndex disk, PgId pg) const;

  Fabric& fabric_;
  std::vector<NodeIndex> node_of_;         // by disk
  std::map<NodeIndex, NodeIndex> before_;  // by node: its last disk but one
  std::set<NodeIndex> harmed_;
  std::set<NodeIndex> restored_;
  std::set<TimelineId> timelines_ = {kVolume};
  std::map<std::pair<NodeIndex, PgId>, bool> filling_;  // true: it still holds what is void
};

}  // namespace hexad::sim
