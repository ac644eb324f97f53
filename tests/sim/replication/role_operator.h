// An operator of two regions. It starts the mirror, switches, promotes and fails back, and repeats
// what was interrupted.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "tests/sim/replication/mirror_checkers.h"
#include "tests/sim/replication/sim_site.h"

namespace hexad::sim {

inline constexpr char kMirroredVolume[] = "main";

class RoleOperator {
 public:
  RoleOperator(std::array<SimCluster*, 2> clusters, MirroredChecker& mirrored,
               OnePrimaryChecker& one_primary, bool promotes)
      : clusters_(clusters), mirrored_(mirrored), one_primary_(one_primary), promotes_(promotes) {}

  // One life of an actor.
  void Run(Actor& actor);
  // From now on it promotes only if it must, and it stops after one more switch.
  void Settle() { is_settling_ = true; }
  bool is_settled() const { return is_settled_; }
  size_t primary() const { return primary_; }  // REQUIRES: is_settled()
  const std::string& last_command() const { return last_command_; }

 private:
  enum class Command : uint8_t { kWait, kStartMirror, kSwitch, kPromote };
  using Seen = absl::StatusOr<quorum::Manifest>;

  Command Choose(Prng& prng, const Seen& ours, const Seen& theirs) const;
  // In the region `side`.
  void Act(Actor& actor, size_t side);

  const std::array<SimCluster*, 2> clusters_;
  MirroredChecker& mirrored_;
  OnePrimaryChecker& one_primary_;
  const bool promotes_;
  bool is_settling_ = false;
  bool is_settled_ = false;
  size_t primary_ = 0;
  std::string last_command_;
};

}  // namespace hexad::sim
