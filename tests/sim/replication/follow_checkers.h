// What a follower owes its consumer. The consumers tell these checkers what they got.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/follow/core/follower.h"
#include "tests/sim/checker.h"
#include "tests/sim/replication/commit_model.h"

namespace hexad::sim {

// I21: each position is a durable commit, and the log or image that leads to it gives its pages.
class FollowedChecker : public Checker {
 public:
  explicit FollowedChecker(std::optional<int> confirming_copies = std::nullopt)
      : model_(confirming_copies) {}

  std::string name() const override { return "I21 followed"; }
  // It feeds the model, so it must come before the other checkers that read it.
  void See(const Event& event) override;
  const CommitModel& model() const { return model_; }

  // Null if the check has failed.
  const ModelCommit* OnPosition(const follow::LogPosition& position);
  void OnImage(const follow::LogPosition& position, uint64_t digest);
  // `expected`: where the consumer was. Returns the LSNs of the states, `after` included.
  std::set<Lsn> OnCommits(const follow::Commits& commits, const follow::LogPosition& expected);

 private:
  CommitModel model_;
  std::vector<const ModelCommit*> undecided_;  // delivered while a volume recovery was under way
};

// I22: no jump without its cause.
class JumpsChecker : public Checker {
 public:
  // `log_is_kept`: nothing in this run makes nodes lose or expire log that a follower needs.
  JumpsChecker(const CommitModel& model, bool log_is_kept)
      : model_(model), log_is_kept_(log_is_kept) {}

  std::string name() const override { return "I22 jumps"; }
  void See(const Event&) override {}

  struct Consumer {
    std::optional<follow::LogPosition> position;
    size_t max_commit_bytes = SIZE_MAX;
    bool follows_a_mirror = false;
  };
  void OnJump(const follow::Jump& jump, const Consumer& consumer);
  // The log in (from, to.read_to] is left out.
  void OnBacktrack(Lsn from, const follow::LogPosition& to);
  void OnGap(Lsn from, Lsn to);

 private:
  const CommitModel& model_;
  const bool log_is_kept_;
};

// I23: a stalled consumer costs bounded memory, and a dead one costs no disk space.
class FollowerBoundsChecker : public Checker {
 public:
  std::string name() const override { return "I23 follower bounds"; }
  void See(const Event&) override {}

  void OnBuffered(size_t bytes, const follow::FollowerOptions& options);
  // Long after the last follower has ended, the node has so many boxcars that are coalesced.
  void OnAbandonedLog(NodeIndex node, size_t boxcars);
};

}  // namespace hexad::sim
