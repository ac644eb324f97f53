// I20: spreading moves one segment at a time, and hardly more than an even distribution needs.
//
// The minimum is taken when spreading is first ordered. Each segment that a repair or a new PG places
// later can add one move to it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "tests/sim/checker.h"
#include "tests/sim/checkers/membership_model.h"

namespace hexad::sim {

// Segments by zone and node.
using SegmentCounts = std::map<AzId, std::map<NodeId, size_t>>;
// `nodes` is the whole cluster, so that empty nodes count.
SegmentCounts CountSegments(const std::map<NodeId, AzId>& nodes,
                            const std::vector<quorum::Membership>& pgs);
// The fewest moves after which the nodes of each zone differ by at most one segment.
size_t FewestMoves(const SegmentCounts& counts);

class SpreadingChecker : public Checker {
 public:
  explicit SpreadingChecker(std::shared_ptr<const MembershipModel> model)
      : model_(std::move(model)) {}
  std::string name() const override { return "I20 spreading"; }
  void See(const Event& event) override;

 private:
  void OnOrdered(const SpreadProposed& proposed);
  void OnTold(const quorum::Membership& next);
  bool IsMove(const quorum::Membership& pg, const quorum::Replacement& change) const;

  const std::shared_ptr<const MembershipModel> model_;
  std::optional<size_t> minimum_;  // nothing before the first order
  size_t pgs_at_start_ = 0;
  size_t moved_ = 0;
  size_t repaired_ = 0;
  std::vector<compute::SegmentMove> proposed_;
  std::optional<PgId> running_;
  std::set<std::pair<PgId, MembershipEpoch>> judged_;
};

}  // namespace hexad::sim
