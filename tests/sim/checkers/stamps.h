// A node sends only stamps that it has synced, and only a restored disk is quarantined. Once all
// faults have ended, no disk keeps serving while a running peer has a stamp that it lacks.
#pragma once

#include <map>
#include <set>
#include <string>

#include "storage-node/core/stamps/stamp_record.h"
#include "tests/sim/checker.h"

namespace hexad::sim {

class StampsChecker : public Checker {
 public:
  std::string name() const override { return "I17 stamps"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  bool HasWitness(const WorldView& world, NodeIndex disk);

  std::map<NodeIndex, storage_node::StampRecord> synced_;
  std::set<NodeIndex> restored_;
  std::map<NodeIndex, Instant> detectable_since_;
  bool healed_ = false;
};

}  // namespace hexad::sim
