// The repairs in a picture. The judge is the one that the deciders use (compute/repair/core): it is
// asked what it would do with the nodes' answers, and nothing is carried out.
#pragma once

#include <string>
#include <vector>

#include "compute/repair/core/repair_watch.h"
#include "control/status/node_answers.h"
#include "control/status/picture.h"

namespace hexad::control {

class RepairPicture {
 public:
  // `answers` must outlive this.
  explicit RepairPicture(const NodeAnswers& answers)
      : answers_(answers), health_(answers.survey.health), plan_(answers.survey.plan) {}

  // The survey read the names last, and none points to this timeline.
  bool IsUnnamed(uint64_t timeline) const;
  // The newest membership that a node reports; nullptr if none reports the PG.
  const quorum::Membership* MembershipOf(uint64_t pg) const;
  // Marks the segments that are not whole, and lists the changes.
  void AddTo(PgPicture& pg) const;
  void AddTo(NodePicture& node) const;
  // REQUIRES: the cluster's volumes and compute are filled in.
  void AddHealth(ClusterStatus& cluster) const;
  std::vector<RepairWait> Waits(const ClusterStatus& cluster) const;

 private:
  const compute::PgHealth* Find(PgId pg) const;
  // The PGs whose filling at this node has not begun yet.
  std::vector<PgId> AheadOf(const NodeId& node) const;
  void AddFilling(NodePicture& node) const;

  const NodeAnswers& answers_;
  const compute::ClusterHealth& health_;
  const compute::RepairPlan& plan_;
};

}  // namespace hexad::control
