// What mirrors and role changes owe the volume's clients. Both checkers identify a state by its
// pages, so each of the clients' commits must make new ones.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "quorum/sets/replication.h"
#include "tests/sim/checker.h"
#include "tests/sim/replication/commit_model.h"

namespace hexad::sim {

// I25: every state that can be read, cloned, followed or written on was a client's commit.
class MirroredChecker : public Checker {
 public:
  explicit MirroredChecker(const CommitModel& model) : model_(model) {}

  std::string name() const override { return "I25 mirrored"; }
  void See(const Event& event) override;

  // `what`: who has found these pages.
  void OnPages(const std::string& what, uint64_t digest);
  // A volume's manifest is about to get this state.
  void OnState(TimelineId timeline, const quorum::ReplicationState& state);

 private:
  const CommitModel& model_;
};

// I26: the commits that were acknowledged between two promotions form one history, on whichever
// side. The last ones before a promotion stay in the primary or in a clone.
class OnePrimaryChecker : public Checker {
 public:
  explicit OnePrimaryChecker(const CommitModel& model) : model_(model) {}

  std::string name() const override { return "I26 one primary"; }
  void See(const Event&) override {}

  // The volume was created, or is about to be promoted.
  void OnPromotion(TimelineId timeline, uint64_t term);
  // It is about to take over from the primary of the term before.
  void OnSwitch(TimelineId timeline, uint64_t term);
  void OnAcknowledged(TimelineId timeline, uint64_t term, Lsn commit);
  // A client is about to backtrack, which may undo any commit until now.
  void OnBacktrack(CommitTime now);
  // The pages of the last primary, and of the clones that fail backs have made.
  void OnEnd(const std::vector<uint64_t>& digests);

 private:
  bool Includes(const ModelCommit* state, const ModelCommit* commit) const;

  const CommitModel& model_;
  std::map<std::pair<uint64_t, TimelineId>, size_t> histories_;  // by term: an index of `newest_`
  std::vector<const ModelCommit*> newest_;                       // acknowledged; null: none
  CommitTime backtracked_at_;
};

}  // namespace hexad::sim
