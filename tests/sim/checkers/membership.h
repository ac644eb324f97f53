// I6: memberships follow one another so that no quorum misses another (docs/internals/repair.md).
//
//   - A PG has one membership per epoch, and the next one is told only when the last one is in force.
//   - The quorums of neighbouring epochs meet: write and write, read and write, write and read.
//   - A disk takes a place only after it has become whole.
//   - A disk never keeps a lower epoch again, and never answers under one.
//   - Every set that counts, or would count, has two disks in each of three AZs.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/membership_model.h"

namespace hexad::sim {

class MembershipChecker : public Checker {
 public:
  explicit MembershipChecker(std::shared_ptr<const MembershipModel> model)
      : model_(std::move(model)) {}
  std::string name() const override { return "I6 membership"; }
  void See(const Event& event) override;

 private:
  void OnTold(const quorum::Membership& membership);
  void OnKept(NodeIndex node, const quorum::Membership& membership);
  void OnAnswer(NodeIndex node, const quorum::SegmentAnswer& answer);
  void ExpectSpread(const quorum::Membership& membership);
  void ExpectFollows(const quorum::Membership& before, const quorum::Membership& next);

  const std::shared_ptr<const MembershipModel> model_;
  std::set<std::pair<PgId, MembershipEpoch>> judged_;
  std::set<NodeIndex> restored_;
};

}  // namespace hexad::sim
