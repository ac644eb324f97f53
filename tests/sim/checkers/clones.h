// I9: a clone begins as what its parent was at the fork, and is a volume of its own from then on:
// whatever its parent writes, goes back to, forgets, or loses with a minority of its nodes.
//
//   - It begins at a commit of its parent, and is made when a write quorum of every PG has it on
//     its disks, not before.
//   - What holds for the volume holds for each clone, judged by checkers of its own. Their
//     reference volume starts from its parent's at the fork: no clone sees a later write of its
//     parent, and no parent one of its clone.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/membership_model.h"
#include "tests/sim/reference.h"

namespace hexad::sim {

class ClonesChecker : public Checker {
 public:
  // `lal`: as all openings assume it.
  ClonesChecker(uint32_t page_size, uint64_t lal,
                std::shared_ptr<const MembershipModel> memberships);

  // The pages of the volume or of a clone; nullptr: nobody has made it, or it was dropped.
  const ReferenceVolume* ReferenceOf(TimelineId timeline) const;

  std::string name() const override { return "I9 clone"; }
  void See(const Event& event) override;
  void Look(const WorldView& world) override;

 private:
  using Checkers = std::vector<std::unique_ptr<Checker>>;
  void On(const CloneMade& made);
  void OnMeta(NodeIndex node, std::string_view key);
  Checkers CheckersOf(const TimelineRoot& root, std::shared_ptr<ReferenceVolume> reference) const;
  void Tell(TimelineId clone, const Event& event);
  void Adopt(TimelineId clone, const Checker& checker);

  const uint64_t lal_;
  const std::shared_ptr<const MembershipModel> memberships_;
  // Of the volume and of each clone that was made, also when it is dropped: its clones live on.
  std::map<TimelineId, std::shared_ptr<ReferenceVolume>> references_;
  std::map<TimelineId, Checkers> clones_;  // that live
  // Whose disk has had a clone's history in a PG.
  std::map<std::pair<TimelineId, PgId>, Witnesses> kept_;
};

}  // namespace hexad::sim
