// A consumer that only shows a follower's events to the checkers. It stalls, and resumes from its
// stored position, so the follower has old log to read.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "tests/sim/replication/follow_checkers.h"
#include "tests/sim/replication/sim_site.h"

namespace hexad::sim {

// Small enough that a run fills the buffers and needs several requests.
follow::FollowerOptions DrawFollowerOptions(Prng& prng);
// The boxcars of a writer with this target fit those requests.
inline constexpr size_t kLargestBoxcarTarget = 4 << 10;

class LogConsumer {
 public:
  struct Checkers {
    FollowedChecker& followed;
    JumpsChecker& jumps;
    FollowerBoundsChecker& bounds;
  };
  // Gets the digest of each state that it reaches.
  using StateObserver = std::function<void(uint64_t digest)>;

  // With an observer, the volume may be a mirror.
  LogConsumer(const Checkers& checkers, std::string volume, StateObserver observer = nullptr)
      : checkers_(checkers), volume_(std::move(volume)), observer_(std::move(observer)) {}

  // One life of its actor.
  void Run(Actor& actor, SimCluster& cluster);
  void EndStalls() { stalls_ = false; }
  const std::optional<follow::LogPosition>& position() const { return position_; }
  std::string Describe() const;

 private:
  void Take(Actor& actor, SimSite& site, const follow::Jump& jump, size_t max_commit_bytes);
  void MoveTo(const follow::LogPosition& position);

  const Checkers checkers_;
  const std::string volume_;
  const StateObserver observer_;
  std::optional<follow::LogPosition> position_;
  std::string waiting_for_;
  bool stalls_ = true;
};

}  // namespace hexad::sim
