// The part of a plan that concerns one PG: who must install its membership, and its next decision.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "compute/repair/core/health.h"
#include "compute/repair/core/repair_plan.h"

namespace hexad::compute {

// The unfinished changes in which a node's disk joins, and the bytes that they will bring.
struct JoiningLoad {
  int changes = 0;
  uint64_t bytes = 0;
};

// The PGs of one plan share this.
struct Planning {
  const ClusterView& view;
  const ClusterHealth& health;
  Duration repair_after;
  std::map<NodeId, JoiningLoad> load = {};
  RepairPlan plan = {};
};

// Sets of leaving members. They apply only to those that have no cause to leave.
struct ChangeLimits {
  quorum::MemberSet cancel = {};       // these keep their places
  quorum::MemberSet delay_joint = {};  // their learners do not count yet
};

class PgPlanner {
 public:
  PgPlanner(Planning& all, const PgHealth& pg, ChangeLimits limits)
      : all_(all), pg_(pg), now_(pg.membership), limits_(limits) {}

  // Adds steps and waits to the plan.
  void Run();
  // REQUIRES: the PG is healthy, and SegmentBalance allows the move.
  void BeginMove(const SegmentMove& move);

 private:
  using Cause = DecideStep::Cause;
  using Kind = DecideStep::Kind;
  using Reason = RepairWait::Reason;

  void Spread();
  void Continue(const quorum::Replacement& change);
  void Abandon(const quorum::Replacement& change);
  void CountBoth(const quorum::Replacement& change);
  void Begin(int place, Cause cause);
  void TellWhyItStays(int member);

  // Why the member cannot stay; nothing if it can.
  std::optional<Cause> CauseToGo(int member) const;
  Duration Patience(const NodeId& node) const;
  // The order about this member's disk.
  NodeOrder OrderOf(int member) const;
  bool IsFit(const NodeId& node, int place) const;
  bool CorruptsWrites(const NodeId& node) const;
  std::vector<NodeId> FitNodes(int place) const;
  // The learner's disk corrupts writes, and a sound one could take its place.
  bool HasBetterDisk(const quorum::Replacement& change) const;
  // The disk that joins for `place`. Without one, a wait says why.
  std::optional<quorum::Member> FindDisk(int place);
  // False if this turn decides nothing more for the PG; then a wait says why, or a step was planned.
  bool MayDecide();
  void Decide(Kind kind, Cause cause, int place, quorum::Membership next);
  RepairWait& Wait(Reason reason, const NodeId& node = {});
  void WaitForCount(Reason reason, int have, int need);

  Planning& all_;
  const PgHealth& pg_;
  const quorum::Membership& now_;
  const ChangeLimits limits_;
  bool closed_ = false;  // MayDecide() has said no, or a decision was planned
};

}  // namespace hexad::compute
